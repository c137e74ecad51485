package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"dormouse/internal/util/durable"
)

// Directory is a directory that holds the backups of one cluster, opened for writing. Its backups share
// the chunks that they have in common.
type Directory struct {
	path   string
	marker *os.File // the marker file, locked exclusively until Close

	observer *Observer
	author   *Author
}

// OpenDirectory opens and locks a backup directory for writing. If the directory is missing or empty,
// it is created and initialized.
func OpenDirectory(path string) (*Directory, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(path, markerName)); errors.Is(err, fs.ErrNotExist) {
		if err := initialize(path); err != nil {
			return nil, err
		}
	}
	marker, err := lockMarker(path, true)
	if err != nil {
		return nil, err
	}
	return &Directory{path: path, marker: marker, observer: new(Observer)}, nil
}

func initialize(path string) error {
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if name := e.Name(); name != "lost+found" && name[0] != '.' && !strings.HasSuffix(name, partialSuffix) {
			return fmt.Errorf("the directory contains other files, such as %q; use a separate directory for backups", name)
		}
	}
	if err := writeBytes(filepath.Join(path, markerName), []byte(markerText)); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Join(path, ".."))
}

// lockMarker opens and locks the marker file of a backup directory. A writer takes an exclusive lock,
// because it may delete chunks that a reader or another writer needs. Readers take a shared lock.
func lockMarker(dir string, write bool) (*os.File, error) {
	mode := os.O_RDONLY
	lock := syscall.LOCK_SH
	if write {
		mode = os.O_RDWR
		lock = syscall.LOCK_EX
	}
	f, err := os.OpenFile(filepath.Join(dir, markerName), mode, 0)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	if err == nil {
		err = checkMarker(text)
	}
	// Any other error from flock means that the file system does not support locks, and is ignored.
	if err == nil && errors.Is(syscall.Flock(int(f.Fd()), lock|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		err = errors.New("another backup or restore is using the directory")
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Close releases the lock on the directory.
func (d *Directory) Close() { unlock(d.marker) }

// unlock releases the lock on a file that was not written, and closes the file. Closing alone is not enough:
// a child process that is just being started briefly shares the descriptor, and would keep the lock alive.
func unlock(f *os.File) {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN)
	_ = f.Close()
}

// manifestsIn returns the paths of the manifest files in dir, oldest first.
func manifestsIn(dir string) (list []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if isManifest(e.Name()) {
			list = append(list, filepath.Join(dir, e.Name()))
		}
	}
	return list, err
}

func readManifest(path string) (*Manifest, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadManifest(filepath.Base(path), f)
}

func readChunk(dir string, id ID) ([]byte, error) {
	packed, err := os.ReadFile(filepath.Join(dir, id.path()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missing(id)
	}
	return packed, err
}

// newest returns the most recent manifest that can be read, or an empty manifest if there is no
// readable one.
func (d *Directory) newest() (*Manifest, error) {
	list, err := manifestsIn(d.path)
	if err != nil {
		return new(Manifest), err
	}
	return d.author.predecessor(list, func(path string) (*Manifest, error) {
		m, err := readManifest(path)
		if err != nil {
			return nil, ErrDamaged
		}
		return m, nil
	})
}

// Save is like Add, for a source that takes the list of stored chunks as a slice.
func (d *Directory) Save(fetch Fetch) (r Received, err error) {
	return d.Add(context.Background(), func(_ *Manifest, have iter.Seq[ID]) (io.ReadCloser, error) { return fetch(slices.Collect(have)) })
}

// mayFollow checks that a new backup (the argument next) may be added after the directory's latest one. It
// returns an error if the new backup is older or comes from another cluster. Without this check, a cluster
// that had lost its data could add empty backups until Prune deleted the good ones.
func mayFollow(before, next *Manifest) error {
	switch {
	case before.Cluster != "" && before.Cluster != next.Cluster:
		return fmt.Errorf("the directory contains backups of cluster %s, but the node belongs to cluster %s; use another directory",
			before.Cluster, next.Cluster)
	case next.Mark == 0 && next.Time.Before(before.Time): // a cluster with marks has proved that its data is newer
		return fmt.Errorf("the existing backup %s is dated later than the node's clock; correct the clock, or move that file away", before.Name())
	}
	return nil
}

// commit completes a backup. It syncs the changed directories, so that all chunks are durable, and then
// writes the manifest.
func (d *Directory) commit(m *Manifest, changed map[string]bool) error {
	for dir := range changed {
		if err := durable.SyncDir(dir); err != nil {
			return err
		}
	}
	stored, err := manifestsIn(d.path)
	if err != nil {
		return err
	}
	err = d.author.keepInOrder(stored, m, readManifest, *d.observer, func(from, to string) error { return os.Rename(from, filepath.Join(d.path, to)) })
	if err != nil {
		return err
	}
	if err := writeWhole(filepath.Join(d.path, m.Name()), m.write); err != nil {
		return err
	}
	return durable.SyncDir(d.path)
}

// Prune deletes old backups, and all chunks that no remaining backup needs. The argument keep is the number
// of newest backups to retain, or 0 to retain all. Prune deletes nothing if the manifest of a retained backup
// cannot be read.
func (d *Directory) Prune(keep int) (removed int, err error) {
	list, err := manifestsIn(d.path)
	if err != nil {
		return 0, err
	}
	old, _, err := d.author.divide(list, keep, readManifest, *d.observer)
	if err != nil {
		return 0, err
	}
	removed = len(old)
	needed := new(IDSet)
	for _, path := range without(list, old) {
		m, err := readManifest(path)
		if err != nil {
			return 0, err
		}
		for _, id := range m.Chunks() {
			needed.Add(id)
		}
	}
	for _, path := range old {
		if err := os.Remove(path); err != nil {
			return 0, err
		}
	}
	if err := durable.SyncDir(d.path); err != nil {
		return removed, err
	}
	return removed, d.sweep(needed)
}

// sweep deletes all chunks that are not in the set needed, and the partial files that an interrupted backup
// left behind.
func (d *Directory) sweep(needed *IDSet) error {
	partial, _ := fs.Glob(os.DirFS(d.path), "*Z.json.*"+partialSuffix) // the pattern is valid
	for _, name := range partial {
		if err := os.Remove(filepath.Join(d.path, name)); err != nil {
			return err
		}
	}
	return fs.WalkDir(os.DirFS(d.path), chunksName, func(name string, _ fs.DirEntry, err error) error {
		if id, ok := chunkAt(name); ok && !needed.Has(id) || strings.HasSuffix(name, partialSuffix) {
			return os.Remove(filepath.Join(d.path, name))
		}
		return err
	})
}
