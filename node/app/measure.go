package app

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/node/ops/metrics"
	"dormouse/node/transport/dtls"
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
	a.metrics.MeasureStore(a.store, a.engine)
	a.measureDecoders()
	a.measureSubscriptions()
	a.measureStorage()
	if a.front != nil {
		a.measureHandshakes()
		a.measureResumptions()
	}
	a.measureTCP()
	if a.sockets != nil {
		a.metrics.Counter("dtls_records_without_session_total", "DTLS records that were dropped because they matched no session.",
			func() float64 { return float64(a.counts.strayRecords.Load()) })
		a.metrics.MeasureSockets(a.sockets)
	}
	if a.peers != nil {
		a.metrics.Counter("datagrams_sent_direct_total", "Datagrams sent directly to devices that had contacted another node with the same address.",
			func() float64 { return float64(a.egress.SentDirectly()) })
		a.metrics.MeasureCluster(a.peers, a.room, a.engine)
	}
}

func (a *App) measureShell() {
	a.metrics.Gauge("awake_endpoints", "Endpoints (devices) that are currently loaded in memory.", func() float64 { return float64(a.shell.Stats().Awake) })
	a.metrics.Gauge("shell_contact_cache_bytes", "Memory used by the cache of device contact records.", func() float64 { return float64(a.shell.Stats().ContactBytes) })
	a.metrics.Gauge("shell_backlog", "Events that are waiting for the busiest event loop or for their commit.", func() float64 { return float64(a.shell.Backlog()) })
	a.metrics.Gauge("registers_waiting", "Register requests over unencrypted CoAP that are queued for processing.", func() float64 { return float64(a.registers.Len()) })
	metrics.Register(a.metrics.Counter, a.shell.Stats, []metrics.Stat[shell.Stats, uint64]{
		{Name: "shell_forwarded_total", Help: "Datagrams forwarded to the node that leads their shard.",
			Read: func(s shell.Stats) uint64 { return s.Forwarded }},
		{Name: "shell_hinted_total", Help: "Datagrams routed by a cached Connection ID.",
			Read: func(s shell.Stats) uint64 { return s.Hinted }},
		{Name: "shell_disowned_total", Help: "Datagrams for which the route from a cached Connection ID was wrong.",
			Read: func(s shell.Stats) uint64 { return s.Disowned }},
		{Name: "shell_dropped_total", Help: "Datagrams dropped because the node was overloaded or could not forward them.",
			Read: func(s shell.Stats) uint64 { return s.Dropped }},
		{Name: "shell_shed_total", Help: "Datagrams dropped because the overload queue, their tenant's share of it or their device's queue slot was full.",
			Read: func(s shell.Stats) uint64 { return s.Shed }},
		{Name: "shell_loaded_total", Help: "Endpoints loaded into memory.",
			Read: func(s shell.Stats) uint64 { return s.Loaded }},
		{Name: "shell_passivated_total", Help: "Endpoints unloaded from memory.",
			Read: func(s shell.Stats) uint64 { return s.Passivated }},
		{Name: "shell_contact_cache_misses_total", Help: "Endpoints whose contact record had to be looked up in the store.",
			Read: func(s shell.Stats) uint64 { return uint64(s.ContactMisses) }},
		{Name: "shell_panics_total", Help: "Panics that occurred while processing an endpoint.",
			Read: func(s shell.Stats) uint64 { return s.Panics }},
		{Name: "shell_commits_failed_total", Help: "Batches of endpoint changes that could not be committed.",
			Read: func(s shell.Stats) uint64 { return s.CommitsFailed }},
		{Name: "shell_loads_failed_total", Help: "Endpoints that could not be read from the store.",
			Read: func(s shell.Stats) uint64 { return s.LoadsFailed }},
		{Name: "shell_timers_fired_total", Help: "Durable timers that fired.",
			Read: func(s shell.Stats) uint64 { return s.TimersFired }},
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
