package app

import (
	"context"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/release"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ops/metrics"
)

// serveMetrics registers the health metrics on which alerts are based, and opens the listener given by
// --metrics, if any. It is called after the node has started and loaded its certificates.
func (a *App) serveMetrics(ctx context.Context) error {
	a.metrics.MeasureMembers(metrics.Members{Name: a.name(), Cluster: a.cluster(), Engine: a.engine, Peers: a.peers})
	a.measureDevices(ctx)
	a.measureHealth()
	a.measureFaults()
	a.measureMaintenance()
	a.measureCertificates()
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
	a.metrics.Gauge("shards_led", "Shards that this node leads, not counting the system group.", func() float64 { return metrics.Count(a.env.Shards.All(), a.shell.Leads) })
	a.metrics.Gauge("shards_without_leader", "Shards for which this node knows no leader, including the system group.", func() float64 {
		return metrics.Count(a.env.Shards.All(), a.leaderless)
	})
}

func (a *App) leaderless(shard ids.Shard) bool {
	if a.peers == nil {
		status, _ := a.engine.Status(shard)
		return !status.Leads
	}
	return a.peers.KnownLeader(shard) == 0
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

func (a *App) measureFaults() {
	a.metrics.GaugesBy("node_fault", "1 while this node has a kind of fault that dormouse doctor explains, otherwise 0.", "kind", func() map[string]float64 {
		values := map[string]float64{}
		faults := a.health().Faults(a.self.ID)
		for _, kind := range health.Kinds {
			values[kind] = float64(bit(slices.Contains(faults, kind)))
		}
		return values
	})
	a.metrics.Gauge("scrub_age_seconds", "Time since this node began its last verification of all files, or since its first start.", func() float64 {
		state := a.scrub.State()
		return min(time.Since(state.Since), time.Since(state.Files.Began)).Seconds()
	})
}

// measureDevices registers the number of registered devices, which is counted until ctx is done.
func (a *App) measureDevices(ctx context.Context) {
	counter := a.registered
	a.sweeping.Go(func() { counter.Run(ctx) })
	a.metrics.GaugeSeries("devices_registered", "Devices with a current LwM2M registration, in the shards that this node leads. Sum over all nodes.", nil,
		func() []metrics.Series {
			ctx, cancel := context.WithTimeout(ctx, metrics.ScrapePatience)
			defer cancel()
			if count, known := counter.Count(ctx); known {
				return []metrics.Series{{Value: float64(count)}}
			}
			return nil
		})
}
