package archive

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"dormouse/internal/util/durable"
)

// Store is an object store, such as a prefix of an S3 bucket. Once a write or a deletion has returned, all later reads
// and listings must reflect it. Nothing else is required: there are no conditional writes, and a failed write may leave
// a truncated object. An error wraps fs.ErrNotExist, fs.ErrPermission, ErrArchived or ErrThrottled where that applies.
type Store interface {
	// List returns all objects below a folder, in any order. If folder is empty, it returns the objects outside all folders.
	List(ctx context.Context, folder string) ([]Object, error)
	// Get returns a range of an object, or less if the object ends earlier. If offset and length are 0, it returns everything.
	Get(ctx context.Context, name string, offset, length int64) ([]byte, error)
	// Put creates or replaces an object. It may call write several times, and write must always produce the same content.
	Put(ctx context.Context, name string, write func(io.Writer) error) error
	// Delete deletes an object if it exists.
	Delete(ctx context.Context, name string) error
	// Locate returns the URL or path by which the operator can refer to an object.
	Locate(name string) string
}

// Object is an entry in the listing of a Store.
type Object struct {
	Name     string // includes the folder
	Size     int64
	Modified time.Time // by the clock of the store
	ETag     string    // on many stores the MD5 of the content, in hexadecimal
	Archived bool      // its storage class cannot be read directly
}

// contentOf returns a function that writes the given parts, for Store.Put.
func contentOf(parts ...[]byte) func(io.Writer) error {
	return func(w io.Writer) error {
		for _, part := range parts {
			if _, err := w.Write(part); err != nil {
				return err
			}
		}
		return nil
	}
}

// objectReader reads a large object in pieces.
type objectReader struct {
	ctx    context.Context
	store  Store
	name   string
	offset int64
	piece  []byte
	ended  bool
}

func (r *objectReader) Read(p []byte) (int, error) {
	if len(r.piece) == 0 && !r.ended {
		piece, err := r.store.Get(r.ctx, r.name, r.offset, maxPackSize)
		if err != nil {
			return 0, err
		}
		r.piece = piece
		r.offset += maxPackSize
		r.ended = len(piece) != maxPackSize
	}
	if len(r.piece) == 0 {
		return 0, io.EOF
	}
	n := copy(p, r.piece)
	r.piece = r.piece[n:]
	return n, nil
}

// fileStore is a Store in a local directory.
type fileStore string

func (s fileStore) Locate(name string) string { return filepath.Join(string(s), name) }

func (s fileStore) List(_ context.Context, folder string) (objects []Object, err error) {
	err = fs.WalkDir(os.DirFS(string(s)), path.Clean(folder), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && folder == "" && name != "." {
			return fs.SkipDir
		}
		if err == nil && !entry.IsDir() {
			var info fs.FileInfo
			info, err = os.Stat(s.Locate(name))
			if err == nil {
				objects = append(objects, Object{Name: name, Size: info.Size(), Modified: info.ModTime()})
			}
		}
		return unlessMissing(err)
	})
	return objects, err
}

func (s fileStore) Get(_ context.Context, name string, offset, length int64) ([]byte, error) {
	if length == 0 {
		return os.ReadFile(s.Locate(name))
	}
	f, err := os.Open(s.Locate(name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.NewSectionReader(f, offset, length))
}

func (s fileStore) Put(_ context.Context, name string, write func(io.Writer) error) error {
	dir := filepath.Dir(s.Locate(name))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := writeWhole(s.Locate(name), write); err != nil {
		return err
	}
	return durable.SyncDir(dir)
}

func (s fileStore) Delete(_ context.Context, name string) error {
	if err := os.Remove(s.Locate(name)); err != nil {
		return unlessMissing(err)
	}
	return durable.SyncDir(filepath.Dir(s.Locate(name)))
}

// unlessMissing returns err, unless it says that a file or an object does not exist.
func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
