package store

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/internal/util/timing"
)

// A file that is deleted while it is open still accepts writes, but those writes vanish when the
// process exits. The store therefore checks every second that its files are still in the data
// directory.

// ErrLost is the error with which the store rejects writes while one of its files is missing from the data
// directory (see [Store.Lost]). Reads continue to work from the open files.
var ErrLost = errors.New("files in the data directory were deleted, so nothing can be written; run dormouse doctor")

// Lost reports whether a file of the open store has been deleted, moved or replaced, and returns the
// path of one such file.
func (s *Store) Lost() (path string, lost bool) {
	if p := s.lost.Load(); p != nil {
		return *p, true
	}
	return "", false
}

// DamageOfLostFile describes a file that Store.Lost has reported.
func DamageOfLostFile(file string) Damage {
	return Damage{File: file, What: "was deleted or replaced"}
}

// watchFiles checks periodically that the store's files still exist. The check can block on Pebble, so it has
// its own goroutine and does not hold up the store's other periodic checks (Store.watch).
func (s *Store) watchFiles(o Options) {
	for range timing.Ticks(s.quit, measureEvery) {
		s.checkFiles(o)
	}
}

func (s *Store) checkFiles(o Options) {
	if s.gate.enter() != nil {
		return
	}
	defer s.gate.leave()
	s.repeatFailedRead()
	s.updateLost(o)
	s.updateFindings()
}

// updateLost looks for missing files, and sets the result of Lost.
func (s *Store) updateLost(o Options) {
	// Check twice, because Pebble may delete an obsolete file during the first check. The second check
	// no longer expects that file.
	missing := s.missingFiles(o)
	if len(missing) > 0 {
		again := s.missingFiles(o)
		missing = slices.DeleteFunc(missing, func(path string) bool { return !slices.Contains(again, path) })
	}
	if s.toleratesLostTables {
		for _, path := range missing {
			s.findings.suspect(o.FS.PathBase(path))
		}
		missing = slices.DeleteFunc(missing, func(path string) bool { return strings.HasSuffix(path, ".sst") })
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
	tables := slices.Concat(levels...)
	if len(tables) > 0 {
		s.sample.Store(new(tables[rand.N(len(tables))]))
	}
	for _, table := range tables {
		expected = append(expected, table.BackingSSTNum.String()+".sst")
	}
	for _, prefix := range expected {
		if at, _ := slices.BinarySearch(names, prefix); at == len(names) || !strings.HasPrefix(names[at], prefix) {
			missing = append(missing, o.FS.PathJoin(o.Dir, strings.TrimSuffix(prefix, ".")))
		}
	}
	return missing
}

// inodeOf returns the inode number of a file, or 0 on an in-memory file system.
func inodeOf(info vfs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino
	}
	return 0
}
