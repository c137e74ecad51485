package store

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// felt is a file system wrapper that detects a hanging disk, by reporting the start and end of each operation
// to a monitor (the type pulse). Pebble's own check (vfs.WithDiskHealthChecks) is not sufficient, because it
// ignores reads and does not report when the disk has recovered.
type felt struct {
	vfs.FS
	pulse   *pulse
	monitor *diskMonitor // is told of errors, and of the time that logs take
}

func (f felt) file(name string, v vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, f.monitor.note(err, name, -1)
	}
	return &feltFile{v, f.pulse, f.monitor, name}, nil
}

func (f felt) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	defer f.pulse.end(f.pulse.begin())
	v, err := f.FS.Create(name, c)
	return f.file(name, v, err)
}

func (f felt) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	defer f.pulse.end(f.pulse.begin())
	v, err := f.FS.Open(name, opts...)
	return f.file(name, v, err)
}

func (f felt) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	defer f.pulse.end(f.pulse.begin())
	v, err := f.FS.OpenReadWrite(name, c, opts...)
	return f.file(name, v, err)
}

func (f felt) OpenDir(name string) (vfs.File, error) {
	defer f.pulse.end(f.pulse.begin())
	v, err := f.FS.OpenDir(name)
	return f.file(name, v, err)
}

func (f felt) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	defer f.pulse.end(f.pulse.begin())
	v, err := f.FS.ReuseForWrite(oldname, newname, c)
	return f.file(newname, v, err)
}

func (f felt) Remove(name string) error {
	defer f.pulse.end(f.pulse.begin())
	return f.FS.Remove(name)
}

func (f felt) Rename(oldname, newname string) error {
	defer f.pulse.end(f.pulse.begin())
	return f.FS.Rename(oldname, newname)
}

// Unwrap returns the underlying file system, as vfs.Root requires.
func (f felt) Unwrap() vfs.FS { return f.FS }

type feltFile struct {
	vfs.File
	pulse   *pulse
	monitor *diskMonitor
	path    string
}

// noteWrite tells the monitor about a write or a sync that has just ended, and returns its error.
func (f *feltFile) noteWrite(began time.Time, syncs int64, err error) error {
	if strings.HasSuffix(f.path, ".log") {
		f.monitor.logTime.Add(int64(time.Since(began)))
		f.monitor.logSyncs.Add(syncs)
	}
	return f.monitor.note(err, f.path, -1)
}

func (f *feltFile) Read(p []byte) (int, error) {
	defer f.pulse.end(f.pulse.begin())
	n, err := f.File.Read(p)
	return n, f.monitor.note(err, f.path, -1)
}

func (f *feltFile) ReadAt(p []byte, offset int64) (int, error) {
	defer f.pulse.end(f.pulse.begin())
	n, err := f.File.ReadAt(p, offset)
	return n, f.monitor.note(err, f.path, offset+int64(n))
}

func (f *feltFile) Write(p []byte) (int, error) {
	defer f.pulse.end(f.pulse.begin())
	began := time.Now()
	n, err := f.File.Write(p)
	return n, f.noteWrite(began, 0, err)
}

func (f *feltFile) WriteAt(p []byte, offset int64) (int, error) {
	defer f.pulse.end(f.pulse.begin())
	return f.File.WriteAt(p, offset)
}

func (f *feltFile) Preallocate(offset, length int64) error {
	defer f.pulse.end(f.pulse.begin())
	return f.File.Preallocate(offset, length)
}

func (f *feltFile) Sync() error {
	defer f.pulse.end(f.pulse.begin())
	began := time.Now()
	defer f.monitor.noteSync(began)
	return f.noteWrite(began, 1, f.File.Sync())
}

func (f *feltFile) SyncData() error {
	defer f.pulse.end(f.pulse.begin())
	began := time.Now()
	defer f.monitor.noteSync(began)
	return f.noteWrite(began, 1, f.File.SyncData())
}

func (f *feltFile) SyncTo(length int64) (bool, error) {
	defer f.pulse.end(f.pulse.begin())
	return f.File.SyncTo(length)
}

func (f *feltFile) Close() error {
	defer f.pulse.end(f.pulse.begin())
	return f.File.Close()
}
