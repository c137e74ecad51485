package devicetypes

import (
	"context"
	"log/slog"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// Upkeep runs the periodic work for the device types of all tenants. Every node runs it, but it acts only on the node that
// leads the system group.
type Upkeep struct {
	Service *Service
	Door    *owner.Door
	Logger  *slog.Logger
}

// overdueMappingAlarmsEvery is the interval at which the system group's leader looks for changes to inherited
// mappings that the affected tenants have not been told of.
const overdueMappingAlarmsEvery = 10 * time.Second

// RaiseOverdueMappingAlarms raises the alarms about removed inherited mappings that a crash has interrupted,
// until ctx is done.
func (u Upkeep) RaiseOverdueMappingAlarms(ctx context.Context) {
	for timing.Sleep(ctx, overdueMappingAlarmsEvery) {
		if _, isLeader := u.Door.Led(ids.System); !isLeader {
			continue
		}
		if err := u.Service.ReportOverdue(ctx); err != nil && ctx.Err() == nil {
			u.Logger.Warn("cannot yet notify all tenants that inherited mappings were removed", "error", err)
		}
	}
}
