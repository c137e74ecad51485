package store

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A compaction takes a whole processor for seconds, and Go has no priorities: on a small
// machine devices would wait for it. So whoever writes a table rests after each slice of
// work, unless the store is falling behind.
const (
	workSlice      = time.Millisecond
	flushRest      = time.Millisecond
	compactionRest = 2 * time.Millisecond
	// hurryFrom is the number of tables that a read may have to ask from which nobody rests.
	hurryFrom = 10
)

// paced is a file system on which tables are written with rests.
type paced struct {
	vfs.FS
	hurry func() bool
}

func (p paced) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := p.FS.Create(name, c)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	rest := flushRest
	if c == "pebble-compaction" {
		rest = compactionRest
	}
	return &pacedFile{f, p.hurry, rest, time.Now()}, nil
}

// Unwrap is for vfs.Root.
func (p paced) Unwrap() vfs.FS { return p.FS }

type pacedFile struct {
	vfs.File
	hurry  func() bool
	rest   time.Duration
	rested time.Time
}

func (f *pacedFile) Write(p []byte) (int, error) {
	if time.Since(f.rested) >= workSlice && !f.hurry() {
		time.Sleep(f.rest)
		f.rested = time.Now()
	}
	return f.File.Write(p)
}

// hurries reports that somebody waits for tables, or soon will: Open, Close or a writer.
func (s *Store) hurries() bool {
	select {
	case <-s.quit:
		return true
	default:
		m := s.measured.Load()
		return m == nil || m.ReadAmp >= hurryFrom || s.stalled.Load()
	}
}

// watchTables keeps what hurries reads fresh. It may wait for Pebble, which may wait for watch.
func (s *Store) watchTables() {
	t := time.NewTicker(measureEvery)
	defer t.Stop()
	for {
		select {
		case <-t.C:
			s.Metrics()
		case <-s.quit:
			return
		}
	}
}
