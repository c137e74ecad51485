package archive

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Fetch asks for the stream of a new backup, which may leave out the chunks of have.
type Fetch func(have []ID) (io.ReadCloser, error)

// SaveFile stores a full backup as a tar file. An older backup of the same cluster is replaced
// once the new one is whole and synced; any other file is left alone.
func SaveFile(path string, fetch Fetch) (r Received, err error) {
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
		if r, err = Copy(to, from); err != nil {
			return err
		}
		if err := checkSameCluster(path, r.Manifest); err != nil {
			return err
		}
		return to.Flush()
	})
	if err != nil {
		return r, err
	}
	return r, syncDir(filepath.Dir(path))
}

func mayReplace(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return errors.New("this is a link, a pipe or a device: name a file, or - for standard output")
	case info.Size() == 0:
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := openStream(f); errors.Is(err, ErrNoBackup) {
		return errors.New("the file exists and is no backup, so it is not replaced")
	}
	return nil
}

// checkSameCluster keeps a node that started empty from replacing the backup of the real
// cluster. A file that is cut off or damaged restores nothing, so it may go.
func checkSameCluster(path string, next *Manifest) error {
	var old Backup
	err := old.openTar(path)
	old.Close()
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrNoBackup), errors.Is(err, ErrIncomplete), errors.Is(err, ErrDamaged):
		return nil
	case err != nil:
		return fmt.Errorf("the file exists and cannot be read, so it is not replaced: %w", err)
	case old.Cluster != next.Cluster:
		return fmt.Errorf("the file is a backup of cluster %s, and the node belongs to cluster %s: "+
			"if the node has lost its data, restore this file; otherwise name another file", old.Cluster, next.Cluster)
	}
	return nil
}

// InFile is the manifest of a backup file; the zero one where none can be read.
func InFile(path string) *Manifest {
	var b Backup
	defer b.Close()
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || b.openTar(path) != nil {
		return new(Manifest)
	}
	return b.Manifest
}

// partialSuffix ends the name of a file that is being written.
const partialSuffix = ".partial"

// writeWhole makes a file that is whole and synced before it has its name. The caller
// syncs the directory.
func writeWhole(path string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+partialSuffix)
	if err != nil {
		return fmt.Errorf("creating a file in %s: %w", filepath.Dir(path), errors.Unwrap(err))
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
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

func syncDir(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
