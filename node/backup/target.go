package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Files that tell a node about a restore into its data directory.
const (
	restoringFile = "RESTORING" // the restore has not ended
	restoredFile  = "RESTORED"  // it has, and no node has started yet
)

// target is the data directory of a restore.
type target struct {
	dir    string
	before []string // names that were there
}

// claimTarget takes a directory that holds no data. Keys and certificates may be there.
func claimTarget(dir string) (*target, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := CheckStart(dir, false); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	t := &target{dir: dir}
	for _, e := range entries {
		name := e.Name()
		if ext := filepath.Ext(name); ext != ".key" && ext != ".crt" && name != "lost+found" && name[0] != '.' {
			return nil, fmt.Errorf("%s is not empty, and a restore replaces no data: name another directory with --data, or move this one away", dir)
		}
		t.before = append(t.before, name)
	}
	// The store syncs the directory, and so this name, before it has any record.
	f, err := os.OpenFile(filepath.Join(dir, restoringFile), os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return t, f.Close()
}

// Claim keeps a node from starting in the directory of a restore that still reads its backup.
// Call release before Restore.
func Claim(dir string) (release func() error, err error) {
	t, err := claimTarget(dir)
	if err != nil {
		return nil, err
	}
	return t.undo, nil
}

// finish lets a node start with the data.
func (t *target) finish() error {
	if err := os.Rename(filepath.Join(t.dir, restoringFile), filepath.Join(t.dir, restoredFile)); err != nil {
		return err
	}
	d, err := os.Open(t.dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// undo removes the files that the restore made, its marker last.
func (t *target) undo() error {
	entries, err := os.ReadDir(t.dir)
	for _, e := range entries {
		if e.Name() != restoringFile && !slices.Contains(t.before, e.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(t.dir, e.Name())))
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(filepath.Join(t.dir, restoringFile))
}

// CheckStart refuses to start a node with half a restore, or to let freshly restored data
// join other nodes: each restored copy founds a cluster of its own.
func CheckStart(dir string, joins bool) error {
	if _, err := os.Stat(filepath.Join(dir, restoringFile)); err == nil {
		return fmt.Errorf("a restore into %s is running or was killed: if it was killed, remove all but your keys from the directory and restore again", dir)
	}
	if _, err := os.Stat(filepath.Join(dir, restoredFile)); err == nil && joins {
		return fmt.Errorf("%s was just restored, so this node founds the cluster: start it without --join, and let the other nodes join it with empty data", dir)
	}
	return nil
}

// Started notes that a node has opened the data. From then on it may name others by --join.
func Started(dir string) error {
	if err := os.Remove(filepath.Join(dir, restoredFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
