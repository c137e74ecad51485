package repair

import (
	"fmt"
	"path/filepath"
)

// DamagedFiles returns the folder with the files of the damaged store, or "" if none are kept.
func (d RebuildDir) DamagedFiles() string {
	if !d.HasDamagedFiles() {
		return ""
	}
	return d.path(damagedFolder)
}

// CheckSalvage returns an error that says where the data is if a rebuild has left the directory without a whole store.
func (d RebuildDir) CheckSalvage() error {
	folder := d.DamagedFiles()
	switch phase := d.Member().Phase; {
	case folder != "" && phase == RebuildMoving:
		return fmt.Errorf("the node was stopped while it was moving its files into %s; move them back, and run the command again", folder)
	case folder != "" && phase == RebuildJoining:
		return fmt.Errorf("the node was rebuilding itself, and its data is in %s; specify that folder with --data", folder)
	}
	return nil
}

// OwnerOf returns the data directory to which a folder with a store belongs, and which has the keys for that store.
func OwnerOf(store string) string {
	absolute, _ := filepath.Abs(store) // it is empty after an error
	if filepath.Base(absolute) == damagedFolder {
		return filepath.Dir(absolute)
	}
	return store
}
