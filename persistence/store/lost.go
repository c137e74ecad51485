package store

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A file that is deleted while it is open still takes writes, and they vanish with the process.
// So the store looks each second whether its files are still in the directory.

// ErrLost refuses writes while Lost reports a file. Reads go on from the open files.
var ErrLost = errors.New("files of the data directory were deleted, so no write can be kept: run dormouse doctor")

// Lost names a file of the open store that was deleted, moved or replaced.
func (s *Store) Lost() (path string, lost bool) {
	if p := s.lost.Load(); p != nil {
		return *p, true
	}
	return "", false
}

// watchFiles runs apart from watch, because it may wait for Pebble.
func (s *Store) watchFiles(o Options) {
	t := time.NewTicker(measureEvery)
	defer t.Stop()
	for {
		select {
		case <-t.C:
			s.checkFiles(o)
		case <-s.quit:
			return
		}
	}
}

func (s *Store) checkFiles(o Options) {
	if s.gate.enter() != nil {
		return
	}
	defer s.gate.leave()
	// A file that Pebble itself removes during the first look is not expected at the second.
	missing := s.missingFiles(o)
	if len(missing) > 0 {
		again := s.missingFiles(o)
		missing = slices.DeleteFunc(missing, func(path string) bool { return !slices.Contains(again, path) })
	}
	if len(missing) == 0 {
		s.lost.Store(nil)
	} else if path := slices.Min(missing); s.lost.Swap(&path) == nil {
		s.log.Error("store: "+ErrLost.Error(), "file", path)
	}
}

func (s *Store) missingFiles(o Options) (missing []string) {
	for file, opened := range s.guard.open.Range {
		path := file.(*guardedFile).name
		now, err := o.FS.Stat(path)
		if errors.Is(err, fs.ErrNotExist) || err == nil && inodeOf(now) != opened {
			missing = append(missing, path)
		}
	}
	levels, _ := s.db.SSTables() // it fails only with options
	names, err := o.FS.List(o.Dir)
	if err != nil {
		return missing
	}
	slices.Sort(names)
	expected := []string{"marker.format-version.", "marker.manifest."}
	for _, table := range slices.Concat(levels...) {
		expected = append(expected, table.BackingSSTNum.String()+".sst")
	}
	for _, prefix := range expected {
		if at, _ := slices.BinarySearch(names, prefix); at == len(names) || !strings.HasPrefix(names[at], prefix) {
			missing = append(missing, o.FS.PathJoin(o.Dir, strings.TrimSuffix(prefix, ".")))
		}
	}
	return missing
}

// inodeOf is 0 on a file system in memory.
func inodeOf(info vfs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino
	}
	return 0
}
