package store

import (
	"cmp"
	"io"
	"reflect"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const pageSize = 4 << 10

// uncachedFile reads a file from the disk itself, one window at a time. The page cache could hide damage, and a
// scrub would displace what devices need from it.
type uncachedFile struct {
	vfs.File
	buffer []byte // aligned to a page
	window []byte // the part of buffer that was last read
	offset int64  // of the window

	afterRead func(bytes int) error // may pause; nil does nothing
}

// newWindow returns a buffer for openUncached. Its size must be a multiple of pageSize.
func newWindow(size int) []byte {
	b := make([]byte, size+pageSize)
	skip := int(-reflect.ValueOf(b).Pointer() % pageSize)
	return b[skip : skip+size]
}

func (s *Store) openUncached(path string, buffer []byte) (*uncachedFile, error) {
	f, err := s.disk.Open(path)
	if err != nil {
		return nil, err
	}
	bypassPageCache(f)
	return &uncachedFile{File: f, buffer: buffer}, nil
}

func (f *uncachedFile) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if !f.holds(at) {
			err = f.moveWindow(at)
			if err != nil {
				return n, err
			}
		}
		n += copy(p[n:], f.window[at-f.offset:])
	}
	return n, nil
}

func (f *uncachedFile) holds(offset int64) bool {
	return offset >= f.offset && offset < f.offset+int64(len(f.window))
}

func (f *uncachedFile) moveWindow(to int64) error {
	f.offset = to - to%int64(len(f.buffer))
	n, err := f.File.ReadAt(f.buffer, f.offset)
	f.window = f.buffer[:n]
	if !f.holds(to) {
		return cmp.Or(err, io.EOF)
	}
	if f.afterRead != nil {
		return f.afterRead(n)
	}
	return nil
}
