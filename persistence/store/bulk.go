package store

import "time"

// hurryFlushesFor is how long flushes are not throttled after a call of AdmitsBulk.
const hurryFlushesFor = time.Second

// AdmitsBulk reports whether the store can take a large write that is not urgent, such as a part of a shard from
// another node. If it cannot, the caller should ask again shortly. Such writes would otherwise outrun flushes or
// compactions until Pebble stops all writes, including those for devices and Raft.
//
// Flushes run at full speed while somebody keeps asking, because the caller then sets their pace.
func (s *Store) AdmitsBulk() bool {
	now := time.Now()
	s.bulkAsked.Store(&now)
	m := s.Metrics()
	return m.admitsBulk(s.options.MemTableBytes)
}

// admitsBulk allows for one memtable that is being filled and one that is being flushed.
func (m *Metrics) admitsBulk(memTableBytes int64) bool {
	return m.MemTableBytes <= 2*memTableBytes && m.ReadAmp < hurryFromAtPeak
}

func (s *Store) hasBulkWriter() bool {
	asked := s.bulkAsked.Load()
	return asked != nil && time.Since(*asked) < hurryFlushesFor
}
