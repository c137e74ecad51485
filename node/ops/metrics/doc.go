// Package metrics records what happens in a node for its operators: as Prometheus metrics, as log lines, and as a
// recent history for the web interface.
//
// # Metrics and log lines
//
// [Registry] and [Logger] are listeners of the same events, which carry values but no text that grows with traffic.
//
//	committer, admin ──▶ Listener ──┬─▶ Registry ──▶ /metrics
//	                                └─▶ Logger   ──▶ slog
//	sockets, shell, store ── their own counters, asked for at a scrape ──▶ Registry
//
// A [Listener] never blocks, and the number of time series is limited, whatever the devices send.
//
// The files stats.go, cluster.go and members.go define the metrics that are read from other components at a scrape.
//
// # Recent history
//
// [VitalsRecorder] keeps what the cluster pages show of a node: its load and overload queue over the last day, the
// latest warnings from its log, and the cluster changes that it has observed. This data is only in memory and is
// limited in size. It does not replace the metrics or the log.
package metrics
