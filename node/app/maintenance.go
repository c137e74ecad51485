package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/ops/clock"
	"dormouse/node/ops/metrics"
	"dormouse/persistence/store"
)

// openClock loads the maintenance time, and stores it before anything else is written by the wall clock.
func (a *App) openClock(Options) (err error) {
	a.clock, err = clock.Open(a.store, a.store.Shards())
	if err != nil || a.store.Space() == store.Full {
		return err
	}
	return a.clock.Save()
}

// newClockService returns the service that advances, shares and confirms the maintenance time.
func (a *App) newClockService() serviceEntry {
	s := &clock.Service{Guard: a.clock, Group: a.access.System(), Redate: func(ctx context.Context, j clock.Jump) error {
		return a.telemetry.Redate(ctx, j.From, j.To, j.Ahead)
	}}
	return serviceEntry{Name: "maintenance time", Methods: s, Run: s.Run, Routes: admin.ClockRoutes(s)}
}

// measureMaintenance registers the metrics of the clock and of the maintenance tasks.
func (a *App) measureMaintenance() {
	a.metrics.Gauge("clock_difference_seconds", "How far the wall clock is ahead of the time that the node trusts. It is negative if the clock is behind.",
		func() float64 { return a.clock.Difference().Seconds() })
	for task := range a.door.MaintenanceLags() {
		a.metrics.GaugeOf("maintenance_lag_seconds", "The longest time for which a maintenance task has been due in a shard without finishing.",
			metrics.Labels{"task": task}, func() float64 { return a.door.MaintenanceLags()[task].Seconds() })
	}
	a.metrics.Counter("packed_measurements_total", "Measurements that this node has packed into chunks in the background.",
		func() float64 { return float64(a.telemetry.PackedMeasurements()) })
	a.metrics.Counter("expired_buckets_total", "Deletions of a tenant's expired time buckets from a shard.",
		func() float64 { return float64(a.telemetry.ExpiredBuckets()) })
}
