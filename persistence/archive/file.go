package archive

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"dormouse/internal/util/durable"
)

// Fetch requests a new backup from a node and returns it as a tar stream. The argument have lists the chunks
// that the caller already has, which the stream may omit.
type Fetch func(have []ID) (io.ReadCloser, error)

// SaveFile stores a full backup as a tar file at path. An existing backup of the same cluster is
// replaced only after the new one is complete and synced. SaveFile refuses to replace any other
// non-empty file.
func SaveFile(path string, fetch Fetch) (r Received, err error) {
	return SaveFileWithProgress(path, fetch, nil)
}

// SaveFileWithProgress is like SaveFile, and passes the stream's reports to a function, which may be nil.
func SaveFileWithProgress(path string, fetch Fetch, report func(Progress)) (r Received, err error) {
	if err := mayReplace(path); err != nil {
		return r, err
	}
	err = writeWhole(path, func(f io.Writer) error {
		from, err := fetch(nil)
		if err != nil {
			return err
		}
		defer from.Close()
		to := bufio.NewWriterSize(f, 1<<18)
		if r, err = CopyWithProgress(to, from, report); err != nil {
			return err
		}
		err = to.Flush()
		if err != nil {
			return err
		}
		return makeWay(path, r.Manifest)
	})
	if err != nil {
		return r, err
	}
	return r, durable.SyncDir(filepath.Dir(path))
}

func mayReplace(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return errors.New("the path is a link, a pipe or a device; specify a regular file, or - for standard output")
	case info.Size() == 0:
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := openStream(f); errors.Is(err, ErrNoBackup) {
		return errors.New("the file exists and is not a backup, so it will not be overwritten")
	}
	return nil
}

// makeWay returns an error if the file at path is a backup of a different cluster than the new
// backup (the argument next). This stops a node that started with empty data from overwriting the backup of
// the real cluster. A truncated or damaged file passes the check, because it cannot be restored anyway.
// The backup of another copy of the same cluster is moved to AsidePath.
func makeWay(path string, next *Manifest) error {
	var old Backup
	err := old.openTar(path)
	old.Close()
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrNoBackup), errors.Is(err, ErrIncomplete), errors.Is(err, ErrDamaged):
		return nil
	case err != nil:
		return fmt.Errorf("the file exists and cannot be read, so it will not be overwritten: %w", err)
	case old.Cluster != next.Cluster:
		return fmt.Errorf("the file is a backup of cluster %s, but the node belongs to cluster %s; "+
			"if the node has lost its data, restore this file; otherwise specify another file", old.Cluster, next.Cluster)
	case old.Restored != next.Restored && old.isBetween(next.Restored, next) && !mayTakeBack(path, old.Manifest, next):
		return fmt.Errorf("%s has written this file since this copy of it was restored; specify another file, or move the file "+
			"away if that cluster is gone", old.Author())
	case old.Restored != next.Restored:
		return os.Rename(path, AsidePath(path, old.Manifest))
	}
	return nil
}

// mayTakeBack reports whether the author of next is the original cluster, or has lost the path to a younger copy.
func mayTakeBack(path string, old, next *Manifest) bool {
	_, err := os.Lstat(AsidePath(path, next))
	return next.Restored == 0 || next.Restored < old.Restored && err == nil
}

// AsidePath returns where SaveFile keeps the backup at path when another copy of its cluster takes over the path.
func AsidePath(path string, m *Manifest) string {
	if m.Restored == 0 {
		return path + ".original"
	}
	return path + ".restored-" + time.UnixMilli(m.Restored).UTC().Format("2006-01-02T15-04-05.000Z")
}

// InFile returns the manifest of the backup file at path, or an empty manifest if the file cannot be
// read as a backup.
func InFile(path string) *Manifest {
	var b Backup
	defer b.Close()
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || b.openTar(path) != nil {
		return new(Manifest)
	}
	return b.Manifest
}

// partialSuffix is the file name suffix of a file that is still being written.
const partialSuffix = ".partial"

// writeWhole creates the file at path atomically: it writes and syncs a temporary file, and then
// renames it. The caller must sync the directory.
func writeWhole(path string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+partialSuffix)
	if err != nil {
		return fmt.Errorf("cannot create a file in %s: %w", filepath.Dir(path), errors.Unwrap(err))
	}
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

func writeBytes(path string, content []byte) error {
	return writeWhole(path, func(f io.Writer) error {
		_, err := f.Write(content)
		return err
	})
}
