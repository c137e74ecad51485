package app

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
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

// overdueMappingAlarmsEvery is the interval at which the system group's leader looks for changes to inherited
// mappings that the affected tenants have not been told of.
const overdueMappingAlarmsEvery = 10 * time.Second

// raiseOverdueMappingAlarms raises the alarms about removed inherited mappings that a crash has interrupted,
// until ctx is done.
func (a *App) raiseOverdueMappingAlarms(ctx context.Context) {
	for timing.Sleep(ctx, overdueMappingAlarmsEvery) {
		if _, isLeader := a.door.Led(ids.System); !isLeader {
			continue
		}
		if err := a.protocols.ReportOverdue(ctx); err != nil && ctx.Err() == nil {
			a.logger.Warn("cannot yet notify all tenants that inherited mappings were removed", "error", err)
		}
	}
}
