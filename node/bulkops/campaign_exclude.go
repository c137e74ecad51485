package bulkops

import (
	"context"
	"maps"
	"slices"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
)

// Exclude implements campaign.Service.
func (c Campaigns) Exclude(ctx context.Context, _ *access.Principal, id int64, e campaign.Exclusion) (v campaign.Campaign, err error) {
	if e.Filter != "" {
		return c.change(ctx, id, courseChange{Action: excludeFilter, Text: e.Filter})
	}
	j, err := c.read(c.s.o.State, id)
	if err != nil {
		return v, err
	}
	if !j.Campaign.Selected || j.Campaign.IsOver() {
		return v, backend.Refuse(backend.ErrConflict, "Devices can be excluded by ID only between the lookup of the campaign's devices and its stop.")
	}
	devices := slices.Compact(slices.Sorted(slices.Values(e.Devices)))
	byShard := c.s.devicesByShard(devices)
	err = inParallel(devices, callsAtOnce, func(_ int, device ids.Object) error {
		_, found, err := c.s.o.State.Get(c.s.env.Shards.OfObject(device), wire.ClassBulk, device.Append(wire.BulkKey(wire.BulkParticipant, c.s.tenant, id)), nil)
		if err == nil && !found {
			err = backend.Refuse(backend.ErrUnprocessable, "deviceIds: %s is no device of this campaign.", device)
		}
		return err
	})
	if err == nil {
		err = inParallel(slices.Collect(maps.Keys(byShard)), callsAtOnce, func(_ int, shard ids.Shard) error {
			return excludeParticipants.Do(ctx, c.s, addArgs{address{shard, id}, byShard[shard]})
		})
	}
	if err != nil {
		return v, err
	}
	return c.show(c.countedSince(ctx, j, 0)), nil
}
