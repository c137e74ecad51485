package archive

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
)

// Location is a place where backups are kept: a file, a directory or a [Store]. It may select one of its backups.
type Location interface {
	// Open opens the selected backup, or else the newest one.
	Open(ctx context.Context) (*Backup, error)
	// Inspect reports the selected backup, or else all backups, oldest first. If verify is true, it also checks their
	// chunks. It continues after a damaged backup, and returns only the errors that it has not reported.
	Inspect(ctx context.Context, verify bool, report Report) error
	// OpenRepository opens the location for writing, and initializes it if it is empty.
	OpenRepository(ctx context.Context) (Repository, error)
}

// Report receives the path of a backup, and either its manifest or the reason why it cannot be restored.
type Report func(path string, m *Manifest, fault error)

// Repository is a set of backups of one cluster that share their chunks, opened for writing.
type Repository interface {
	// Add stores a new backup. If it fails, the chunks that it has stored remain available to the next backup.
	Add(ctx context.Context, from Source) (Received, error)
	// Retain deletes all but the newest keep backups, or no backup if keep is 0, and then frees unused space. It deletes
	// nothing if the manifest of a retained backup cannot be read.
	Retain(ctx context.Context, keep int) (removed int, err error)
	Close()
}

// Source requests a backup from a node, and returns it as a tar stream. The argument follows identifies the newest
// stored backup, and is empty if there is none. The stream may omit the chunks in have, which can be iterated repeatedly.
type Source func(follows *Manifest, have iter.Seq[ID]) (io.ReadCloser, error)

// Activity names a phase of the work at a Location, for display.
type Activity string

// The activities that report their progress.
const (
	Checking   Activity = "Checking stored data"
	Saving     Activity = "Backing up"
	Compacting Activity = "Freeing space"
)

// Observer is told what happens at a Location. Its functions may be nil, and may be called concurrently.
type Observer struct {
	Progress func(activity Activity, done, total int64) // in bytes; total is 0 if it is unknown
	Notice   func(text string)                          // something that the operator should know, but that is no failure
}

func (o Observer) progress(activity Activity, done, total int64) {
	if o.Progress != nil {
		o.Progress(activity, done, total)
	}
}

func (o Observer) saving(p Progress) { o.progress(Saving, p.Done, p.Total) }

func (o Observer) notice(format string, args ...any) {
	if o.Notice != nil {
		o.Notice(fmt.Sprintf(format, args...))
	}
}

// IsManifestName reports whether a file name has the form of a manifest's name.
func IsManifestName(name string) bool { return isManifest(name) }

// Local returns the location of a tar file, a backup directory, or a manifest in such a directory. The directory may
// be a copy of the objects in a Store.
func Local(path string, o Observer) Location {
	dir := path
	selected := ""
	if isManifest(filepath.Base(path)) {
		dir = filepath.Dir(path)
		selected = filepath.Base(path)
	}
	if marker, _ := os.ReadFile(filepath.Join(dir, markerName)); string(marker) == packedMarkerText {
		return packedLocation{store: fileStore(dir), selected: selected, observer: o, checkCycle: 1}
	}
	return plainLocation{path: path, observer: o}
}

// plainLocation is a tar file, or a directory with one file for each chunk.
type plainLocation struct {
	path     string
	observer Observer
	author   *Author
}

func (l plainLocation) Open(context.Context) (*Backup, error) { return Open(l.path) }

func (l plainLocation) OpenRepository(context.Context) (Repository, error) {
	d, err := OpenDirectory(l.path)
	if err != nil {
		return nil, err
	}
	d.observer = &l.observer
	d.author = l.author
	return d, nil
}

func (l plainLocation) Inspect(ctx context.Context, verify bool, report Report) error {
	paths, err := List(l.path)
	var verified IDSet
	var done int64
	check := func(b *Backup) error {
		for _, id := range b.Chunks() {
			if verified.Has(id) {
				continue
			}
			sealed, err := b.sealed(id)
			if err != nil || ctx.Err() != nil {
				return err
			}
			verified.Add(id)
			done += int64(len(sealed))
			l.observer.progress(Checking, done, 0)
		}
		return nil
	}
	for _, path := range paths {
		b, fault := Open(path)
		if fault != nil {
			report(path, nil, fault)
			continue
		}
		if verify {
			fault = check(b)
		}
		b.Close()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		report(path, b.Manifest, fault)
	}
	return err
}
