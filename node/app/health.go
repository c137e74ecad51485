package app

import (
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

// describeHealth is handed to the peers before App.healing exists, and therefore reads that field on each call.
func (a *App) describeHealth() health.Report { return a.healing.Describe() }

func (a *App) readiness() doctor.Readiness {
	return doctor.Readiness{Self: a.self.ID, Name: a.name(), Store: a.store, Peers: a.peers}
}
