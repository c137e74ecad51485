package telemetry

import (
	"context"
	"sync"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/consumption"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry/fleetseries"
)

var readConsumption = owner.New("readConsumption", owner.Again, onSnapshot((*Service).readConsumption))

// ReadConsumption computes the consumption of some devices of one shard. It implements consumption.Reader.
func (s *Service) ReadConsumption(ctx context.Context, r consumption.Request) (consumption.Part, error) {
	return readConsumption.Call(ctx, s, r)
}

// shardMeasurements reads the measurements that some devices of a tenant have in one shard.
type shardMeasurements struct {
	*shardReader
	shared bool // see Service.isShared
}

// measurementsIn opens the measurements of some devices at the times [from, to). Unless it fails, the caller must close them.
func (s *Service) measurementsIn(ctx context.Context, d *fleetseries.Devices, from, to int64) (m shardMeasurements, err error) {
	m.shared, err = s.isShared(d.In)
	if err == nil {
		m.shardReader, err = s.newShardReader(ctx, &findArgs{In: d.In, Devices: &api.DeviceSet{IDs: d.IDs}, From: from, To: to})
	}
	return m, err
}

// readConsumption applies the request's plan to each of its devices.
func (s *Service) readConsumption(ctx context.Context, _ owner.Here, r *consumption.Request) (part consumption.Part, err error) {
	tooLarge := len(r.IDs) > consumption.MaxDevicesPerCall || len(r.IDs)*len(r.Plan.Periods) > consumption.MaxResultsPerCall
	if tooLarge || !r.Plan.IsValid() {
		return part, owner.RequestError("the request for consumption has too many devices or periods, or an invalid plan")
	}
	compute := func(ctx context.Context) error { return s.addConsumption(ctx, r, &part) }
	if r.IsExport {
		err = s.Options.Door.Pacer.Run(ctx, owner.ExportWork, compute)
		return part, err
	}
	done, err := awaitTurnToRead(ctx)
	if err != nil {
		return part, err
	}
	defer done()
	err = compute(ctx)
	return part, err
}

// meters keeps the memory for the readings of a device from one call to the next.
var meters = sync.Pool{New: func() any { return new(metering.Meter) }}

func (s *Service) addConsumption(ctx context.Context, r *consumption.Request, part *consumption.Part) error {
	stored, err := s.measurementsIn(ctx, &r.Devices, r.Plan.Start.At-metering.LongReach.Milliseconds(), series.MaxTime+1)
	if err != nil {
		return err
	}
	defer stored.close()
	meter := meters.Get().(*metering.Meter)
	defer meters.Put(meter)
	for _, id := range r.IDs {
		reader := meterReader{shardMeasurements: stored, place: stored.placeOf(id), request: r, read: &part.Read, meter: meter}
		results, err := reader.readDevice(s.tenant)
		if err != nil || part.Read > r.MaxRead {
			return err
		}
		part.Devices = append(part.Devices, results)
	}
	return nil
}

// directGroups returns the IDs of the objects that have the device as a child asset.
func directGroups(p *history.Place) (groupIDs []ids.Object, err error) {
	prefix := groups.Prefix(p.Device, platform.AssetParents)
	err = p.State.Scan(p.Shard, wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if link, ok := groups.ParseKey(key); ok {
			groupIDs = append(groupIDs, link.Other)
		}
		return true
	})
	return groupIDs, err
}
