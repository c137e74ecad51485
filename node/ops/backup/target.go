package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"dormouse/internal/util/durable"
)

// These marker files tell a node about a restore into its data directory.
const (
	restoringFile = "RESTORING" // the restore has not finished
	restoredFile  = "RESTORED"  // the restore has finished, and no node has started yet
)

// target is the data directory into which a backup is being restored.
type target struct {
	dir    string
	before []string // the files that existed before the restore
}

// claimTarget reserves a directory for a restore by creating the RESTORING marker file in it. It fails
// if the directory contains data; key and certificate files are allowed.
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
		if !isKeyFile(name) && name != "lost+found" && name[0] != '.' {
			return nil, fmt.Errorf("%s is not empty, and a restore never overwrites data; specify another directory, or move this one away", dir)
		}
		t.before = append(t.before, name)
	}
	// The marker needs no sync of its own, because the store syncs the directory before it writes any
	// record.
	f, err := os.OpenFile(filepath.Join(dir, restoringFile), os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return t, f.Close()
}

func isKeyFile(name string) bool { return filepath.Ext(name) == ".key" || filepath.Ext(name) == ".crt" }

// Claim reserves a data directory for a restore, so that no node can start in it while the backup is still
// being read. The caller must call the returned function release before calling [Restore].
func Claim(dir string) (release func() error, err error) {
	t, err := claimTarget(dir)
	if err != nil {
		return nil, err
	}
	return t.undo, nil
}

// finish durably marks the restore as complete, which allows a node to start in the directory.
func (t *target) finish(isPartial bool) (err error) {
	// A partial restore needs no RESTORED marker, because a record in the store tells the node how to start.
	if marker := filepath.Join(t.dir, restoringFile); isPartial {
		err = os.Remove(marker)
	} else {
		err = os.Rename(marker, filepath.Join(t.dir, restoredFile))
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(t.dir)
}

// undo removes the files that the restore created. It removes the RESTORING marker last, and only if
// all other removals succeeded.
func (t *target) undo() error {
	entries, err := os.ReadDir(t.dir)
	for _, e := range entries {
		if e.Name() != restoringFile && !slices.Contains(t.before, e.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(t.dir, e.Name())))
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(filepath.Join(t.dir, restoringFile))
}

// CheckStart returns an error if a node must not start in dir because a restore into it is incomplete. It also returns
// an error if dir was just restored and the node would join an existing cluster (joins is true). Restored data must
// start a new cluster.
func CheckStart(dir string, joins bool) error {
	if _, err := os.Stat(filepath.Join(dir, restoringFile)); err == nil {
		return fmt.Errorf("a restore into %s is running or was killed; if it was killed, remove everything except your keys "+
			"from the directory and restore again", dir)
	}
	if _, err := os.Stat(filepath.Join(dir, restoredFile)); err == nil && joins {
		return fmt.Errorf("%s was just restored, so this node must create the cluster; start it without --join, "+
			"and let the other nodes join it with empty data directories", dir)
	}
	return nil
}

// Started removes the RESTORED marker after a node has opened the restored data. From then on, the node
// may be started with --join.
func Started(dir string) error {
	if err := os.Remove(filepath.Join(dir, restoredFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
