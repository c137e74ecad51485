package store

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
)

// Health is what a store knows about its disk and its files.
type Health struct {
	Space Space
	Room  int64 // see Store.Room

	Hangs   bool          // see Store.Stuck
	Failure string        // the error of an operation that has failed recently
	Latency time.Duration // of a synced write or a read, whichever was slower at the last Probe; without one, of recent syncs

	LostFile  string   // see Store.Lost
	Damage    []Damage // must not be changed
	Holes     []Damage // what CutOut has removed, and is not filled yet
	IsClogged bool     // damage has held up compactions for so long that writes are rejected
}

// Health does not touch the disk, so it also works while the disk hangs.
func (s *Store) Health() Health {
	latency := cmp.Or(s.disk.monitor.latency.Load(), s.disk.monitor.usualSync.Load())
	h := Health{
		Space: s.Space(), Room: s.Room(), Hangs: s.pulse.stuck.Load(), Latency: time.Duration(latency),
		Damage: s.findings.list(), IsClogged: s.isClogged(),
	}
	h.LostFile, _ = s.Lost()
	if f := s.disk.monitor.recentFailure(); f != nil {
		h.Failure = f.err.Error()
	}
	for _, hole := range s.holes.Load().open() {
		h.Holes = append(h.Holes, Damage{File: hole.file, What: "had damaged records that have not been replaced yet", Shards: []ids.Shard{hole.shard()}})
	}
	return h
}

// distrustFor is how long a failed operation counts against the disk.
const distrustFor = 20 * time.Second

// diskMonitor collects the errors and the durations of disk operations.
type diskMonitor struct {
	failure atomic.Pointer[diskFailure]

	logTime, logSyncs atomic.Int64 // spent on writing and syncing logs since the last Probe
	latency           atomic.Int64

	lastSync  atomic.Int64 // the duration of the last sync of any file
	usualSync atomic.Int64 // the shorter one of the last two
	slowSync  atomic.Int64 // the longest recent one; it halves with each faster sync
}

// maxSyncTime limits for how long a hang lingers in SyncTime.
const maxSyncTime = 10 * time.Second

// noteSync records the duration of a sync that has just ended.
func (m *diskMonitor) noteSync(began time.Time) {
	took := int64(time.Since(began))
	previous := m.lastSync.Swap(took)
	m.usualSync.Store(min(previous, took))
	m.slowSync.Store(min(max(m.slowSync.Load()/2, took), int64(maxSyncTime)))
}

// SyncTime returns how long a sync may take at the disk's present speed, up to the given limit. It returns 0 while an
// operation has been running for longer than that, because the disk then hangs.
func (s *Store) SyncTime(limit time.Duration) time.Duration {
	if oldest := s.pulse.oldest(); !oldest.IsZero() && time.Since(oldest) >= limit {
		return 0
	}
	return min(time.Duration(s.disk.monitor.slowSync.Load()), limit)
}

type diskFailure struct {
	err    error
	at     time.Time
	path   string
	offset int64 // at which a read has failed, or -1
}

// diskErrors are the errors that blame the disk or its file system, rather than a lack of resources.
var diskErrors = []syscall.Errno{syscall.EIO, syscall.EROFS, syscall.ENXIO, syscall.ENODEV, syscall.ENODATA, syscall.EBADMSG, syscall.ESTALE, syscall.ETIMEDOUT, errCorruptFileSystem}

// errCorruptFileSystem is EUCLEAN, which only Linux defines.
const errCorruptFileSystem = syscall.Errno(117)

// note remembers err if it blames the disk, and returns it.
func (m *diskMonitor) note(err error, path string, offset int64) error {
	if err == nil {
		return nil
	}
	if errno, _ := errors.AsType[syscall.Errno](err); slices.Contains(diskErrors, errno) {
		m.failure.Store(&diskFailure{err, time.Now(), path, offset})
	}
	return err
}

func (m *diskMonitor) recentFailure() *diskFailure {
	if f := m.failure.Load(); f != nil && time.Since(f.at) < distrustFor {
		return f
	}
	return nil
}

// repeatFailedRead keeps a bad sector known, although a node that no longer leads would not read it again.
func (s *Store) repeatFailedRead() {
	if f := s.disk.monitor.recentFailure(); f != nil && f.offset >= 0 {
		s.timeRead(f.path, f.offset, inspectionWindow)
	}
}

// timeRead returns how long the disk takes for a read. The monitor notes any error.
func (s *Store) timeRead(path string, offset int64, size int) time.Duration {
	f, err := s.openUncached(path, newWindow(size))
	if err != nil {
		return 0
	}
	defer f.Close()
	began := time.Now()
	_, _ = f.File.ReadAt(f.buffer, offset-offset%pageSize)
	return time.Since(began)
}

// Probe reads a page from the disk, and makes a synced write unless there has been one since the last call. It thus
// keeps Health up to date on an idle node. It blocks for as long as the disk does.
func (s *Store) Probe() {
	err := s.gate.enter()
	if err != nil {
		return
	}
	defer s.gate.leave()
	m := s.disk.monitor
	if m.logSyncs.Load() == 0 {
		s.rewriteRecord(pebble.Sync)
	}
	latency := time.Duration(m.logTime.Swap(0) / max(m.logSyncs.Swap(0), 1))
	name := syncedFile
	offset := int64(0)
	if t := s.sample.Load(); t != nil {
		name = tableName(uint64(t.BackingSSTNum))
		offset = rand.Int64N(int64(t.Size) + 1)
	}
	latency = max(latency, s.timeRead(s.options.path(name), offset, pageSize))
	m.latency.Store(int64(latency))
}

// rewriteRecord writes the store's own record again, unless the store accepts no writes.
func (s *Store) rewriteRecord(how *pebble.WriteOptions) {
	if !s.space.refuses() && !s.isClogged() && s.broken() == nil {
		_ = s.db.Set(recordKey, record{s.shards, s.key}.append(nil), how) // the guard handles the errors of logs
	}
}
