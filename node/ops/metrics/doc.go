// Package metrics turns what happens in a node into Prometheus metrics and
// into log lines. Both are listeners of the same events, which carry values
// and no text that grows with traffic.
//
//	committer, admin ──▶ Listener ──┬─▶ Registry ──▶ /metrics
//	                                └─▶ Logger   ──▶ slog
//	sockets, shell, store ── their own counters, asked for at a scrape ──▶ Registry
//
// It promises that a listener never blocks and that the number of time series
// is bounded whatever the devices send.
//
// The code in vitals*.go records a node's recent history for the cluster pages of the web interface: its load
// and overload queue over the last day, the latest warnings from its log, and the cluster changes that
// it has observed. All data is kept in memory and is limited in size. The package does not replace
// metrics or the log.
package metrics
