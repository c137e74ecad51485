package store

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A compaction takes a whole processor for seconds, and Go has no priorities: on a small
// machine devices would wait for it. So whoever writes a table rests after each slice of
// work, unless the store is falling behind. On a busy processor a rest lasts much longer than
// asked for. The next slice is then longer too, so that tables keep their share of the time.
const (
	workSlice      = time.Millisecond
	maxWorkSlice   = 50 * time.Millisecond
	flushRest      = time.Millisecond
	compactionRest = 2 * time.Millisecond
	// pauseStep is how often a compaction that gives way looks whether it may go on.
	pauseStep = 50 * time.Millisecond
	// hurryFrom is the number of tables that a read may have to ask from which nobody rests.
	hurryFrom = 10
)

// paced is a file system on which tables are written with rests.
type paced struct {
	vfs.FS
	hurry   func() bool
	giveWay func() bool
}

func (p paced) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := p.FS.Create(name, c)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	file := &pacedFile{f, p.hurry, func() bool { return false }, flushRest, time.Now().Add(workSlice), time.Sleep}
	if c == "pebble-compaction" {
		file.giveWay, file.rest = p.giveWay, compactionRest
	}
	return file, nil
}

// Unwrap is for vfs.Root.
func (p paced) Unwrap() vfs.FS { return p.FS }

type pacedFile struct {
	vfs.File
	hurry   func() bool
	giveWay func() bool
	rest    time.Duration
	until   time.Time // the end of this slice of work
	sleep   func(time.Duration)
}

func (f *pacedFile) Write(p []byte) (int, error) {
	for f.giveWay() && !f.hurry() {
		f.sleep(pauseStep)
	}
	if began := time.Now(); !began.Before(f.until) && !f.hurry() {
		f.sleep(f.rest)
		rested := time.Since(began)
		f.until = began.Add(rested + min(rested/(f.rest/workSlice), maxWorkSlice))
	}
	return f.File.Write(p)
}

// GiveWay pauses compactions while the node needs its processor for a peak. They go on
// by themselves when the store falls behind.
func (s *Store) GiveWay(on bool) { s.givesWay.Store(on) }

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
