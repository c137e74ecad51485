package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dormouse/internal/util/durable"
)

// This file lets a command other than `backup` keep its own files in a directory or in a Store.

// ErrInUse means that another process is writing to a place.
var ErrInUse = errors.New("another run is using it")

// Exclusive is a Store to which only this process writes until Close. Its Put never leaves a truncated object, provided
// that an underlying Store does not.
type Exclusive interface {
	Store
	Close()
}

// exclusiveFolder is an Exclusive in a local directory.
type exclusiveFolder struct {
	fileStore
	private string // the path of the subdirectory for the lock and for unfinished files
	lock    *os.File
}

// LockFolder creates a directory if necessary, and locks it. It keeps the lock and unfinished files in the subdirectory
// private. Only the directory itself is closed to other users, so changing its mode is enough to share it.
func LockFolder(dir, private string) (Exclusive, error) {
	f := &exclusiveFolder{fileStore: fileStore(dir), private: filepath.Join(dir, private)}
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = os.MkdirAll(f.private, 0o777)
	}
	if err == nil {
		f.lock, err = os.OpenFile(filepath.Join(f.private, "lock"), os.O_RDWR|os.O_CREATE, 0o666)
	}
	if err != nil {
		return nil, err
	}
	// Any other error from flock means that the file system does not support locks, and is ignored.
	err = syscall.Flock(int(f.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, errors.Join(ErrInUse, f.lock.Close())
	}
	leftovers, _ := fs.Glob(os.DirFS(f.private), "*"+partialSuffix) // the pattern is valid
	for _, name := range leftovers {
		err = os.Remove(filepath.Join(f.private, name))
		if err != nil {
			f.Close()
			return nil, err
		}
	}
	return f, nil
}

// FolderStore returns the Store of a local directory, for reading.
func FolderStore(dir string) Store { return fileStore(dir) }

func (f *exclusiveFolder) Close() { unlock(f.lock) }

func (f *exclusiveFolder) Put(_ context.Context, name string, write func(io.Writer) error) error {
	unfinished := filepath.Join(f.private, randomName()+partialSuffix)
	err := writeNew(unfinished, write)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(f.Locate(name)), 0o777)
	}
	if err == nil {
		err = os.Rename(unfinished, f.Locate(name))
	}
	if err != nil {
		return errors.Join(err, unlessMissing(os.Remove(unfinished)))
	}
	for name != "." && err == nil { // each directory on the way may be new
		name = path.Dir(name)
		err = durable.SyncDir(f.Locate(name))
	}
	return err
}

// writeNew creates a file and syncs it. Where the system can do so, the file gets its name only when it is complete.
func writeNew(path string, write func(io.Writer) error) error {
	file, publish, err := createUnnamed(path)
	if err != nil {
		publish = func() error { return nil }
		file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	}
	if err != nil {
		return err
	}
	err = write(file)
	if err == nil {
		err = file.Sync()
	}
	if err == nil {
		err = publish()
	}
	return errors.Join(err, file.Close())
}

func (f *exclusiveFolder) Delete(ctx context.Context, name string) error {
	err := f.fileStore.Delete(ctx, name)
	if err == nil && path.Dir(name) != "." {
		_ = os.Remove(f.Locate(path.Dir(name))) // this succeeds only for an empty directory
	}
	return err
}

// leasedStore is an Exclusive in a Store that has no locks.
type leasedStore struct {
	Store
	lease *heldLease
}

// LockStore takes a lease in the folder private of a store, and returns ErrInUse if another process has one. Of two
// processes that try at the same time, at least one sees the other's lease.
func LockStore(ctx context.Context, store Store, private string) (Exclusive, error) {
	leases := subStore{store, private}
	held, err := takeLease(ctx, leases)
	if err != nil {
		return nil, err
	}
	objects, err := leases.List(ctx, "")
	var others protection
	if err == nil {
		objects = slices.DeleteFunc(objects, func(o Object) bool { return !strings.HasSuffix(o.Name, leaseSuffix) })
		others, err = (&session{packedLocation: packedLocation{store: leases}, lease: held}).readLeases(ctx, listing{leases: objects})
	}
	if err == nil && others.all {
		err = fmt.Errorf("%w. If that run was killed on another machine, wait for two hours, or delete %s", ErrInUse, leases.Locate("*"+leaseSuffix))
	}
	if err != nil {
		held.release()
		return nil, err
	}
	return leasedStore{store, held}, nil
}

func (s leasedStore) Close() { s.lease.release() }

func (s leasedStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if err := s.lease.check(); err != nil {
		return err
	}
	return s.Store.Put(ctx, name, write)
}

func (s leasedStore) Delete(ctx context.Context, name string) error {
	if err := s.lease.check(); err != nil {
		return err
	}
	return s.Store.Delete(ctx, name)
}

// noteRenewal records a successful renewal, unless it has come too late for an exclusive lease.
func (h *heldLease) noteRenewal(began time.Time) {
	if h.check() != nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renewed = began.Round(0) // the monotonic clock stands still while the machine is suspended
}

// check returns an error if another process may have found the lease expired at some time.
func (h *heldLease) check() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.renewed.IsZero() && time.Since(h.renewed) > leaseLifetime/2 {
		return errors.New("the lease could not be renewed for an hour, so another run may have begun")
	}
	return nil
}

// subStore is one folder of a Store.
type subStore struct {
	all    Store
	folder string
}

func (s subStore) Locate(name string) string { return s.all.Locate(path.Join(s.folder, name)) }

func (s subStore) List(ctx context.Context, folder string) ([]Object, error) {
	objects, err := s.all.List(ctx, path.Join(s.folder, folder))
	for i := range objects {
		objects[i].Name = strings.TrimPrefix(objects[i].Name, s.folder+"/")
	}
	return objects, err
}

func (s subStore) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	return s.all.Get(ctx, path.Join(s.folder, name), offset, length)
}

func (s subStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	return s.all.Put(ctx, path.Join(s.folder, name), write)
}

func (s subStore) Delete(ctx context.Context, name string) error {
	return s.all.Delete(ctx, path.Join(s.folder, name))
}

// NewObjectReader returns a reader that fetches an object of any size in pieces.
func NewObjectReader(ctx context.Context, store Store, name string) io.Reader {
	return &objectReader{ctx: ctx, store: store, name: name}
}
