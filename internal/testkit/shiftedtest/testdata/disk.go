package store

import (
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func init() { vfs.Default = delayedFS{vfs.Default} }

// The indexes of the delays in time.ShiftedControls.
const readControl, syncControl = 1, 2

// blockThread waits in a system call, as a thread does that waits for a disk.
func blockThread(control int) {
	if delay := time.ShiftedControls[control].Load(); delay > 0 {
		left := syscall.NsecToTimespec(delay)
		for syscall.Nanosleep(&left, &left) == syscall.EINTR {
		}
	}
}

// delayedFS is a file system whose reads and syncs take longer.
type delayedFS struct{ vfs.FS }

func withDelays(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return delayedFile{f}, nil
}

func (d delayedFS) Unwrap() vfs.FS { return d.FS }

func (d delayedFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return withDelays(d.FS.Create(name, c))
}

func (d delayedFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	return withDelays(d.FS.Open(name, o...))
}

func (d delayedFS) OpenDir(name string) (vfs.File, error) { return withDelays(d.FS.OpenDir(name)) }

func (d delayedFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return withDelays(d.FS.OpenReadWrite(name, c, o...))
}

func (d delayedFS) ReuseForWrite(old, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return withDelays(d.FS.ReuseForWrite(old, name, c))
}

type delayedFile struct{ vfs.File }

func (f delayedFile) Read(p []byte) (int, error) {
	blockThread(readControl)
	return f.File.Read(p)
}

func (f delayedFile) ReadAt(p []byte, offset int64) (int, error) {
	blockThread(readControl)
	return f.File.ReadAt(p, offset)
}

func (f delayedFile) Sync() error {
	blockThread(syncControl)
	return f.File.Sync()
}

func (f delayedFile) SyncData() error {
	blockThread(syncControl)
	return f.File.SyncData()
}
