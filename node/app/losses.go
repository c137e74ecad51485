package app

import (
	"time"

	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/telemetry"
)

// newLossReports creates the service that notifies a tenant when the node has had to drop work for it. It
// returns the service's entry in the node's list of services.
func (a *App) newLossReports() serviceEntry {
	s := telemetry.NewLosses(telemetry.LossOptions{
		Door:    a.door,
		Reports: func(tenant string) telemetry.LossReports { return a.telemetry.In(tenant) },
		Created: func(tenant string) (time.Time, error) {
			t, err := a.access.Tenant(system.NodeIn(tenant), access.Named(tenant))
			return t.Created, err
		},
	})
	a.protocols.ReportStoppedWith(s.MappingsRemoved)
	return serviceEntry{Name: "reports of dropped work", Methods: s, Run: s.Run, ChangeOwner: s.ChangeOwner}
}
