package metrics

import (
	"dormouse/cluster/shards"
	"dormouse/node/transport/ingress"
	"dormouse/persistence/store"
)

// Stat is one number out of the statistics S of a part of the node.
type Stat[S any, N int64 | uint64] struct {
	Name, Help string
	Read       func(S) N
}

// Register adds a table of metrics. The argument as is [Registry.Counter] or [Registry.Gauge].
func Register[S any, N int64 | uint64](as func(name, help string, read func() float64), stats func() S, list []Stat[S, N]) {
	for _, m := range list {
		as(m.Name, m.Help, func() float64 { return float64(m.Read(stats())) })
	}
}

// bit returns 1 for true and 0 for false.
func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// Count returns how many items of a list match.
func Count[T any](list []T, matches func(T) bool) (n float64) {
	for _, item := range list {
		if matches(item) {
			n++
		}
	}
	return n
}

// MeasureStore registers the metrics of the store, and of the writes that wait for it.
func (r *Registry) MeasureStore(s *store.Store, engine *shards.Engine) {
	Register(r.Gauge, s.Metrics, []Stat[store.Metrics, int64]{
		{"store_disk_bytes", "Size of the store on disk.",
			func(m store.Metrics) int64 { return m.DiskBytes }},
		{"store_cache_bytes", "Memory used by the block cache.",
			func(m store.Metrics) int64 { return m.CacheBytes }},
		{"store_memtable_bytes", "Memory used by memtables.",
			func(m store.Metrics) int64 { return m.MemTableBytes }},
		{"store_compaction_debt_bytes", "Bytes that are waiting for compaction.",
			func(m store.Metrics) int64 { return m.CompactionDebt }},
		{"store_available_bytes", "Free space on the disk; -1 if unknown.",
			func(m store.Metrics) int64 { return m.Available }},
		{"store_space", "Disk space status: 0 if there is enough space, 1 if it is below --low-space, 2 if the disk is full.",
			func(m store.Metrics) int64 { return int64(m.Space) }},
		{"store_disk_hangs", "1 while the disk is not responding, otherwise 0.",
			func(m store.Metrics) int64 { return bit(m.Stuck) }},
	})
	r.Gauge("commits_pending", "Batches of writes that are waiting to be committed.", func() float64 { return float64(engine.Stats().Pending) })
	Register(r.Counter, s.Metrics, []Stat[store.Metrics, int64]{
		{"store_cache_hits_total", "Blocks found in the cache.",
			func(m store.Metrics) int64 { return m.CacheHits }},
		{"store_cache_misses_total", "Blocks read from disk.",
			func(m store.Metrics) int64 { return m.CacheMisses }},
		{"store_stalls_total", "Number of times that writes had to wait for a flush or compaction.",
			func(m store.Metrics) int64 { return m.Stalls }},
		{"store_disk_hangs_total", "Number of times that the disk stopped responding.",
			func(m store.Metrics) int64 { return m.Hangs }},
		{"store_refusals_total", "Writes rejected because the disk was full.",
			func(m store.Metrics) int64 { return m.Refusals }},
	})
}

// MeasureSockets registers the metrics of the UDP sockets for devices.
func (r *Registry) MeasureSockets(sockets *ingress.Sockets) {
	Register(r.Counter, sockets.Stats, []Stat[ingress.Stats, uint64]{
		{"datagrams_received_total", "Datagrams received from devices.",
			func(s ingress.Stats) uint64 { return s.Received }},
		{"datagrams_received_bytes_total", "Bytes of UDP payload received from devices.",
			func(s ingress.Stats) uint64 { return s.ReceivedBytes }},
		{"datagrams_sent_total", "Datagrams sent to devices.",
			func(s ingress.Stats) uint64 { return s.Sent }},
		{"datagrams_sent_bytes_total", "Bytes of UDP payload sent to devices.",
			func(s ingress.Stats) uint64 { return s.SentBytes }},
		{"datagrams_kernel_drops_total", "Datagrams lost because the receive buffer was full.",
			func(s ingress.Stats) uint64 { return s.KernelDrops }},
		{"datagrams_send_dropped_total", "Datagrams to devices that could not be sent.",
			func(s ingress.Stats) uint64 { return s.SendDropped + s.SendFailed + s.Unroutable }},
		{"datagrams_truncated_total", "Datagrams from devices that were too long.",
			func(s ingress.Stats) uint64 { return s.Truncated }},
	})
}
