package devicetypes

import (
	"context"
	"errors"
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
	Tenants func() ([]string, error) // lists the stored names of all tenants
	Logger  *slog.Logger
}

// decoderGroupsEvery is how often the node looks up the device groups that decoders name in their device
// filters.
const decoderGroupsEvery = 10 * time.Second

// FollowGroupsOfDecoders periodically looks up the device groups that decoders name in their device filters,
// until ctx is done. Only one node does this work: the current leader of the system group, the Raft group
// that holds the cluster-wide data.
func (u Upkeep) FollowGroupsOfDecoders(ctx context.Context) {
	for timing.Sleep(ctx, decoderGroupsEvery) {
		if _, isLeader := u.Door.Led(ids.System); !isLeader {
			continue
		}
		tenants, err := u.Tenants()
		for _, tenant := range tenants {
			err = errors.Join(err, u.Service.FollowGroups(ctx, tenant))
		}
		if err != nil && ctx.Err() == nil {
			u.Logger.Warn("cannot resolve the group names in the device filters of decoders", "error", err)
		}
	}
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
