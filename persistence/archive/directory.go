package archive

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Directory holds the backups of one cluster, and is open for writing.
type Directory struct {
	path   string
	marker *os.File // locked
}

// OpenDirectory opens a directory of backups, or makes one of an empty or missing directory.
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
	return &Directory{path, marker}, nil
}

func initialize(path string) error {
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if name := e.Name(); name != "lost+found" && name[0] != '.' && !strings.HasSuffix(name, partialSuffix) {
			return fmt.Errorf("the directory holds other files, such as %q: give backups a directory of their own", name)
		}
	}
	if err := writeBytes(filepath.Join(path, markerName), []byte(markerText)); err != nil {
		return err
	}
	return syncDir(filepath.Join(path, ".."))
}

// lockMarker keeps a writer away from other writers and from readers: it removes chunks.
func lockMarker(dir string, write bool) (*os.File, error) {
	mode, lock := os.O_RDONLY, syscall.LOCK_SH
	if write {
		mode, lock = os.O_RDWR, syscall.LOCK_EX
	}
	f, err := os.OpenFile(filepath.Join(dir, markerName), mode, 0)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	if err == nil {
		err = checkMarker(text)
	}
	// Any other error of flock says that the file system has no locks.
	if err == nil && errors.Is(syscall.Flock(int(f.Fd()), lock|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		err = errors.New("another backup or restore is using the directory")
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Close lets others use the directory.
func (d *Directory) Close() { unlock(d.marker) }

// unlock closes a file that was not written. Closing alone would leave the lock to a child
// process that is being started.
func unlock(f *os.File) {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN)
	_ = f.Close()
}

// manifestsIn lists the paths of the manifests, the oldest first.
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
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parseManifest(filepath.Base(path), text)
}

func readChunk(dir string, id ID) ([]byte, error) {
	packed, err := os.ReadFile(filepath.Join(dir, id.path()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missing(id)
	}
	return packed, err
}

// newest is the newest manifest that can be read; the zero one where there is none.
func (d *Directory) newest() (*Manifest, error) {
	list, err := manifestsIn(d.path)
	for _, path := range slices.Backward(list) {
		if m, err := readManifest(path); err == nil {
			return m, nil
		}
	}
	return new(Manifest), err
}

// Newest is the manifest that the next backup follows; the zero one where none can be read.
func (d *Directory) Newest() *Manifest {
	m, _ := d.newest() // Save reports the error
	return m
}

// intact reads the chunks of a backup. One that is damaged or missing is left out, so the
// next backup fetches it again and does not inherit the damage.
func (d *Directory) intact(m *Manifest) map[ID]bool {
	have := map[ID]bool{}
	for _, id := range m.Chunks() {
		packed, err := readChunk(d.path, id)
		if err == nil {
			_, err = checkChunk(id, packed)
		}
		if err == nil {
			have[id] = true
		}
	}
	return have
}

// Save adds a backup. It fetches only the chunks that the newest backup lacks.
func (d *Directory) Save(fetch Fetch) (r Received, err error) {
	before, err := d.newest()
	if err != nil {
		return r, err
	}
	have := d.intact(before)
	from, err := fetch(slices.Collect(maps.Keys(have)))
	if err != nil {
		return r, err
	}
	defer from.Close()
	changed := map[string]bool{d.path: true} // directories
	r, err = receive(from, have, func(id ID, packed []byte) error {
		path := filepath.Join(d.path, id.path())
		dir := filepath.Dir(path)
		changed[dir], changed[filepath.Dir(dir)] = true, true
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		return writeBytes(path, packed)
	})
	if err == nil {
		err = mayFollow(before, r.Manifest)
	}
	if err != nil {
		return r, err
	}
	return r, d.commit(r.Manifest, changed)
}

// mayFollow protects older backups from Prune: a cluster that lost its data and started
// empty must not push them out.
func mayFollow(before, next *Manifest) error {
	switch {
	case before.Cluster != "" && before.Cluster != next.Cluster:
		return fmt.Errorf("the directory holds backups of cluster %s, and the node belongs to cluster %s: use another directory",
			before.Cluster, next.Cluster)
	case next.Time.Before(before.Time):
		return fmt.Errorf("the backup %s is newer than the node's clock: set the clock, or move that file away", before.Name())
	}
	return nil
}

// commit writes the manifest, once the names of its chunks are durable.
func (d *Directory) commit(m *Manifest, changed map[string]bool) error {
	for dir := range changed {
		if err := syncDir(dir); err != nil {
			return err
		}
	}
	text, err := json.Marshal(m.stored)
	if err != nil {
		return err
	}
	if err := writeBytes(filepath.Join(d.path, m.Name()), text); err != nil {
		return err
	}
	return syncDir(d.path)
}

// Prune removes all but the newest keep backups (0 keeps all), and the chunks that no
// backup needs. It removes nothing if a manifest that stays cannot be read.
func (d *Directory) Prune(keep int) (removed int, err error) {
	list, err := manifestsIn(d.path)
	if err != nil {
		return 0, err
	}
	if keep > 0 {
		removed = max(len(list)-keep, 0)
	}
	needed := map[ID]bool{}
	for _, path := range list[removed:] {
		m, err := readManifest(path)
		if err != nil {
			return 0, err
		}
		for _, id := range m.Chunks() {
			needed[id] = true
		}
	}
	for _, path := range list[:removed] {
		if err := os.Remove(path); err != nil {
			return 0, err
		}
	}
	if err := syncDir(d.path); err != nil {
		return removed, err
	}
	return removed, d.sweep(needed)
}

// sweep removes other chunks than the needed ones, and what an interrupted backup left.
func (d *Directory) sweep(needed map[ID]bool) error {
	return fs.WalkDir(os.DirFS(d.path), chunksName, func(name string, _ fs.DirEntry, err error) error {
		if id, ok := chunkAt(name); ok && !needed[id] || strings.HasSuffix(name, partialSuffix) {
			return os.Remove(filepath.Join(d.path, name))
		}
		return err
	})
}
