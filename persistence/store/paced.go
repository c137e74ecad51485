package store

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/internal/util/timing"
)

// These constants throttle Pebble's flushes and compactions. A compaction can occupy a CPU for seconds, which
// on a small machine would delay the devices' messages, since goroutines have no priorities. A goroutine that
// writes an SSTable therefore sleeps after each time slice of work, unless the store is falling behind.
//
// On a busy CPU, a sleep lasts much longer than requested. The next slice of work is then lengthened in
// proportion, so that flushes and compactions still get their share of the time.
const (
	workSlice      = time.Millisecond
	maxWorkSlice   = 50 * time.Millisecond
	flushRest      = time.Millisecond
	compactionRest = 2 * time.Millisecond
	// pauseStep is the interval at which a compaction that GiveWay has paused checks whether it may
	// continue.
	pauseStep = 50 * time.Millisecond
	// hurryFrom is the read amplification (the number of tables that a read may have to consult) at which
	// flushes and compactions are no longer throttled.
	hurryFrom = 10
	// hurryFromAtPeak replaces hurryFrom while GiveWay is on. It lets compactions wait for about a minute of full
	// load, and stays well below the 24 overlapping tables at which Pebble stops all writes.
	hurryFromAtPeak = 18
)

// paced is a file system that throttles the writing of SSTable files, so that flushes and compactions
// leave CPU time for other work.
type paced struct {
	vfs.FS
	hurry   func() bool
	giveWay func() bool
	bulk    func() bool // flushes must keep up with bulk writes
}

func (p paced) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := p.FS.Create(name, c)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	file := &pacedFile{f, p.hurry, func() bool { return false }, flushRest, time.Now().Add(workSlice), time.Sleep}
	if c == "pebble-compaction" {
		file.giveWay = p.giveWay
		file.rest = compactionRest
	} else {
		file.hurry = func() bool { return p.hurry() || p.bulk() }
	}
	return file, nil
}

// Unwrap returns the underlying file system, as vfs.Root requires.
func (p paced) Unwrap() vfs.FS { return p.FS }

type pacedFile struct {
	vfs.File
	hurry   func() bool
	giveWay func() bool
	rest    time.Duration
	until   time.Time // when the current time slice of work ends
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

// GiveWay pauses or resumes compactions. The node pauses them while it needs the CPU for a load peak.
// Paused compactions resume automatically if the store falls behind.
func (s *Store) GiveWay(on bool) { s.givesWay.Store(on) }

// hurries reports whether flushes and compactions must run at full speed. That is the case while the
// store is opening or closing, while writes are stalled, and when read amplification is high.
func (s *Store) hurries() bool {
	if timing.IsClosed(s.quit) {
		return true
	}
	m := s.measured.Load()
	limit := hurryFrom
	if s.givesWay.Load() {
		limit = hurryFromAtPeak
	}
	return m == nil || m.ReadAmp >= limit || s.stalled.Load()
}

// watchTables periodically refreshes the Pebble metrics from which Store.hurries decides whether to throttle
// compactions. Reading the metrics can block on Pebble, and Pebble can be waiting for the goroutine of
// Store.watch. To avoid a deadlock, watchTables has its own goroutine.
func (s *Store) watchTables() {
	for range timing.NowAndTicks(s.quit, measureEvery) {
		s.Metrics()
	}
}
