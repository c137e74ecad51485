package store

// Metrics are counters since Open, and what is held now.
type Metrics struct {
	Commits  int64 // calls of Apply that wrote
	Writes   int64 // single writes in them
	Refusals int64 // calls of Apply answered ErrFull
	Stalls   int64 // times that Pebble made writers wait

	// While the disk hangs, these are the last figures that Pebble gave.
	DiskBytes      int64 // all files of the store, without the ballast
	WALBytes       int64 // what a restart would replay
	MemTableBytes  int64
	CacheBytes     int64 // blocks in the cache
	CacheHits      int64
	CacheMisses    int64
	Flushes        int64
	Compactions    int64
	CompactionDebt int64 // bytes that Pebble thinks should be compacted
	ReadAmp        int   // tables that a read may have to ask, at most
	FilterHits     int64 // look-ups in tables saved by bloom filters
	FilterMisses   int64

	Space     Space
	Stuck     bool  // the disk hangs
	Hangs     int64 // how often it began to
	Available int64 // bytes on the disk at the last measurement; -1: unknown
	Ballast   int64 // bytes of ballast in place
}

// Metrics takes some microseconds; a scrape is a good time for it.
func (s *Store) Metrics() Metrics {
	var m Metrics
	if last := s.measured.Load(); last != nil {
		m = *last
	}
	m.Commits, m.Writes = s.commits.Load(), s.writes.Load()
	m.Refusals, m.Stalls = s.refusals.Load(), s.stalls.Load()
	m.Space, m.Available, m.Ballast = s.space.current(), s.space.available.Load(), s.ballast.held()
	m.Stuck, m.Hangs = s.pulse.stuck.Load(), s.pulse.hangs.Load()
	if m.Stuck || s.gate.enter() != nil { // Pebble may wait for the disk with its lock held
		return m
	}
	defer s.gate.leave()
	p := s.db.Metrics()
	m.DiskBytes, m.WALBytes = int64(p.DiskSpaceUsage()), int64(p.WAL.Size)
	m.MemTableBytes = int64(p.MemTable.Size)
	m.CacheBytes, m.CacheHits, m.CacheMisses = p.BlockCache.Size, p.BlockCache.Hits, p.BlockCache.Misses
	m.Flushes, m.Compactions = p.Flush.Count, p.Compact.Count
	m.CompactionDebt, m.ReadAmp = int64(p.Compact.EstimatedDebt), p.ReadAmp()
	m.FilterHits, m.FilterMisses = p.Filter.Hits, p.Filter.Misses
	s.overlap.Store(p.Levels[0].Sublevels)
	s.measured.Store(&m)
	return m
}
