package store

import (
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// orderedMarkers syncs the directory before a marker file is created or removed. Pebble creates a manifest, creates the
// marker that names it, and removes the previous marker, but syncs the directory only at the end. A file system
// may keep any of these changes in a power cut, which could leave a marker without its manifest, or no marker at all.
type orderedMarkers struct{ vfs.FS }

func (o orderedMarkers) syncBefore(name string) error {
	if !strings.HasPrefix(o.PathBase(name), "marker.") {
		return nil
	}
	return syncDir(o.FS, o.PathDir(name))
}

func (o orderedMarkers) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := o.syncBefore(name); err != nil {
		return nil, err
	}
	return o.FS.Create(name, c)
}

func (o orderedMarkers) Remove(name string) error {
	if err := o.syncBefore(name); err != nil {
		return err
	}
	return o.FS.Remove(name)
}

// Unwrap returns the underlying file system, as vfs.Root requires.
func (o orderedMarkers) Unwrap() vfs.FS { return o.FS }
