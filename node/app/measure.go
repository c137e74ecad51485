package app

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/ingress"
	"dormouse/persistence/store"
)

// measure registers what is asked for at every scrape.
func (a *App) measure() {
	for kind := endpoint.NoticeKind(1); int(kind) < endpoint.NoticeKinds; kind++ {
		a.metrics.CounterOf("endpoint_events_total", "Events in the lifecycle of devices, by kind.", "kind", kind.String(),
			func() float64 { return float64(a.counts.notices[kind].Load()) })
	}
	for fault := intake.Fault(1); int(fault) < intake.Faults; fault++ {
		a.metrics.CounterOf("coap_faults_total", "Datagrams that could not be delivered to an endpoint, by reason.", "kind", fault.String(),
			func() float64 { return float64(a.counts.faults[fault].Load()) })
	}
	a.measureShell()
	a.measureWaitingRoom()
	a.measureStore()
	a.measureDecoders()
	a.measureSubscriptions()
	a.measureStorage()
	if a.front != nil {
		a.measureHandshakes()
		a.measureResumptions()
	}
	a.measureTCP()
	if a.sockets != nil {
		a.measureSockets()
	}
	if a.peers != nil {
		a.measureCluster()
	}
}

// metric is one number out of the statistics S of a part of the node.
type metric[S any, N int64 | uint64] struct {
	name, help string
	read       func(S) N
}

// register adds metrics as counters or as gauges.
func register[S any, N int64 | uint64](as func(name, help string, read func() float64), stats func() S, list []metric[S, N]) {
	for _, m := range list {
		as(m.name, m.help, func() float64 { return float64(m.read(stats())) })
	}
}

func (a *App) measureShell() {
	a.metrics.Gauge("awake_endpoints", "Endpoints (devices) that are currently loaded in memory.", func() float64 { return float64(a.shell.Stats().Awake) })
	a.metrics.Gauge("shell_contact_cache_bytes", "Memory used by the cache of device contact records.", func() float64 { return float64(a.shell.Stats().ContactBytes) })
	a.metrics.Gauge("shell_backlog", "Events that are waiting for the busiest event loop or for their commit.", func() float64 { return float64(a.shell.Backlog()) })
	a.metrics.Gauge("registers_waiting", "Register requests over unencrypted CoAP that are queued for processing.", func() float64 { return float64(a.registers.Len()) })
	register(a.metrics.Counter, a.shell.Stats, []metric[shell.Stats, uint64]{
		{"shell_forwarded_total", "Datagrams forwarded to the node that leads their shard.",
			func(s shell.Stats) uint64 { return s.Forwarded }},
		{"shell_hinted_total", "Datagrams routed by a cached Connection ID.",
			func(s shell.Stats) uint64 { return s.Hinted }},
		{"shell_disowned_total", "Datagrams for which the route from a cached Connection ID was wrong.",
			func(s shell.Stats) uint64 { return s.Disowned }},
		{"shell_dropped_total", "Datagrams dropped because the node was overloaded or could not forward them.",
			func(s shell.Stats) uint64 { return s.Dropped }},
		{"shell_shed_total", "Datagrams dropped because the overload queue, their tenant's share of it or their device's queue slot was full.",
			func(s shell.Stats) uint64 { return s.Shed }},
		{"shell_loaded_total", "Endpoints loaded into memory.",
			func(s shell.Stats) uint64 { return s.Loaded }},
		{"shell_passivated_total", "Endpoints unloaded from memory.",
			func(s shell.Stats) uint64 { return s.Passivated }},
		{"shell_contact_cache_misses_total", "Endpoints whose contact record had to be looked up in the store.",
			func(s shell.Stats) uint64 { return uint64(s.ContactMisses) }},
		{"shell_panics_total", "Panics that occurred while processing an endpoint.",
			func(s shell.Stats) uint64 { return s.Panics }},
		{"shell_commits_failed_total", "Batches of endpoint changes that could not be committed.",
			func(s shell.Stats) uint64 { return s.CommitsFailed }},
		{"shell_loads_failed_total", "Endpoints that could not be read from the store.",
			func(s shell.Stats) uint64 { return s.LoadsFailed }},
		{"shell_timers_fired_total", "Durable timers that fired.",
			func(s shell.Stats) uint64 { return s.TimersFired }},
	})
}

func (a *App) measureHandshakes() {
	a.metrics.Gauge("dtls_handshakes_half_open", "DTLS handshakes in progress.", func() float64 { return float64(a.front.HalfOpen()) })
	a.metrics.Gauge("dtls_handshakes_waiting", "DTLS ClientHello messages that are queued for processing.", func() float64 { return float64(a.front.Waiting()) })
	a.metrics.Gauge("dtls_handshake_rate", "Number of DTLS handshakes that may start per second during a connection storm.", func() float64 { return float64(a.front.Rate()) })
	a.metrics.Counter("dtls_handshakes_total", "DTLS handshakes completed.", func() float64 { return float64(a.counts.handshakes.Load()) })
	a.metrics.Counter("dtls_handshakes_seconds_total", "Total duration of completed DTLS handshakes, measured from the ClientHello with a cookie.",
		func() float64 { return time.Duration(a.counts.handshaking.Load()).Seconds() })
	for kind := range dtls.Failure(dtls.FailureKinds) {
		a.metrics.CounterOf("dtls_handshakes_failed_total", "DTLS handshakes that failed, by reason.", "kind", kind.String(),
			func() float64 { return float64(a.counts.failed[kind].Load()) })
	}
	for kind := range dtls.Refusal(dtls.Refusals) {
		a.metrics.CounterOf("dtls_handshakes_refused_total", "Datagrams that were rejected instead of starting or continuing a DTLS handshake, by reason.", "kind", kind.String(),
			func() float64 { return float64(a.counts.refused[kind].Load()) })
	}
}

func (a *App) measureStore() {
	register(a.metrics.Gauge, a.store.Metrics, []metric[store.Metrics, int64]{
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
			func(m store.Metrics) int64 { return int64(bit(m.Stuck)) }},
	})
	a.metrics.Gauge("commits_pending", "Batches of writes that are waiting to be committed.", func() float64 { return float64(a.engine.Stats().Pending) })
	register(a.metrics.Counter, a.store.Metrics, []metric[store.Metrics, int64]{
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

func (a *App) measureSockets() {
	a.metrics.Counter("dtls_records_without_session_total", "DTLS records that were dropped because they matched no session.",
		func() float64 { return float64(a.counts.strayRecords.Load()) })
	register(a.metrics.Counter, a.sockets.Stats, []metric[ingress.Stats, uint64]{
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
