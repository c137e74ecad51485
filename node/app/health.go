package app

import (
	"slices"
	"time"

	"dormouse/node/ops/doctor"
	"dormouse/node/ops/health"
)

// health returns the health model. For a single node, it has only that node's report.
func (a *App) health() health.Model {
	if a.peers != nil {
		return a.peers.Health()
	}
	return health.NewModel(1, a.describeHealth())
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

// describeHealth is handed to the peers before App.healing exists, and therefore reads that field on each call.
func (a *App) describeHealth() health.Report { return a.healing.Describe() }

func (a *App) readiness() doctor.Readiness {
	return doctor.Readiness{Self: a.self.ID, Name: a.name(), Store: a.store, Peers: a.peers}
}
