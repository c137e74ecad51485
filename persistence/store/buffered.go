package store

import (
	"bufio"
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableBuffer is how much of a table goes to the kernel at once. Pebble itself writes each 4 KiB.
const tableBuffer = 64 << 10

// buffered is a file system on which tables are written in large pieces.
type buffered struct{ vfs.FS }

func (b buffered) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := b.FS.Create(name, c)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	return &bufferedFile{f, bufio.NewWriterSize(f, tableBuffer)}, nil
}

// Unwrap is for vfs.Root.
func (b buffered) Unwrap() vfs.FS { return b.FS }

// bufferedFile is a new table. Pebble appends to it, syncs it and closes it, and reads it only
// after that. Once a write has failed, all later writes and syncs fail too.
type bufferedFile struct {
	vfs.File
	w *bufio.Writer
}

func (f *bufferedFile) Write(p []byte) (int, error) { return f.w.Write(p) }

func (f *bufferedFile) Sync() error { return errors.Join(f.w.Flush(), f.File.Sync()) }

func (f *bufferedFile) SyncData() error { return errors.Join(f.w.Flush(), f.File.SyncData()) }

func (f *bufferedFile) SyncTo(length int64) (full bool, err error) {
	if err := f.w.Flush(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

func (f *bufferedFile) Close() error { return errors.Join(f.w.Flush(), f.File.Close()) }
