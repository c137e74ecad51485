package app

import (
	"context"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/release"
	"dormouse/node/api"
	"dormouse/node/ops/metrics"
)

// serveMetrics registers the health metrics on which alerts are based, and opens the listener given by
// --metrics, if any. It is called after the node has started and loaded its certificates.
func (a *App) serveMetrics(ctx context.Context) error {
	a.measureReplicas()
	a.measureDevices(ctx)
	a.measureHealth()
	a.measureFaults()
	a.measureMembers()
	a.measureMaintenance()
	a.measureCertificates()
	a.measureRepair()
	if a.config.Metrics == "" {
		return nil
	}
	server, err := a.metrics.Listen(a.config.Metrics)
	if err != nil {
		return err
	}
	a.logger.Info("serving metrics", "address", server.Address().String())
	a.sweeping.Go(func() {
		if err := server.Serve(ctx); err != nil {
			a.logger.Error("the metrics listener has stopped", "error", err)
		}
	})
	return nil
}

func (a *App) measureHealth() {
	build := release.Current()
	a.metrics.GaugeOf("build_info", "Always 1; the labels identify the running build.",
		metrics.Labels{"version": build.Version, "revision": build.Revision, "goversion": build.Go}, func() float64 { return 1 })
	a.metrics.Gauge("ready", "1 if /readyz responds with 200, otherwise 0.", func() float64 {
		return float64(bit(!slices.ContainsFunc(a.readiness().Ready(), func(c api.Condition) bool { return !c.Ready })))
	})
	a.metrics.Gauge("format_level", "Format level (data format version) that the cluster writes.", func() float64 { return float64(a.formats.Level()) })
	a.metrics.Gauge("shards_led", "Shards that this node leads, not counting the system group.", func() float64 { return countOf(a.env.Shards.All(), a.shell.Leads) })
	a.metrics.Gauge("shards_without_leader", "Shards for which this node knows no leader, including the system group.", func() float64 {
		return countOf(a.env.Shards.All(), a.leaderless)
	})
}

func (a *App) leaderless(shard ids.Shard) bool {
	if a.peers == nil {
		status, _ := a.engine.Status(shard)
		return !status.Leads
	}
	return a.peers.KnownLeader(shard) == 0
}

func (a *App) measureMembers() {
	for _, state := range []string{"alone", "up", "full", "failing", "draining", "leaving", "down", "joining", "foreign"} {
		a.metrics.GaugeOf("cluster_nodes", "Number of cluster nodes in each state, as seen by this node.", metrics.Labels{"state": state}, func() float64 {
			nodes, _ := a.cluster().Nodes(context.Background()) // empty while the members cannot be read
			return countOf(nodes, func(n api.Node) bool { return n.State == state })
		})
	}
}

func (a *App) measureCertificates() {
	expiry := func(name string, until func() time.Time) {
		a.metrics.GaugeOf("certificate_expiry_timestamp_seconds", "When a certificate of this node expires, in Unix time.",
			metrics.Labels{"certificate": name}, func() float64 { return float64(until().Unix()) })
	}
	if a.web != nil {
		expiry("http", a.web.Until)
	}
	if a.identity != nil {
		expiry("cluster", a.identity.Until)
	}
}

func countOf[T any](list []T, matches func(T) bool) (n float64) {
	for _, item := range list {
		if matches(item) {
			n++
		}
	}
	return n
}
