package telemetry

import (
	"context"
	"runtime"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
	"dormouse/node/core/owner"
	"dormouse/node/service/consumption"
	"dormouse/node/service/groups"
)

var readConsumption = owner.New("readConsumption", owner.Again, onSnapshot((*Service).readConsumption))

// ReadConsumption computes the consumption of some devices of one shard. It implements consumption.Reader.
func (s *Service) ReadConsumption(ctx context.Context, r consumption.Request) (consumption.Part, error) {
	return readConsumption.Call(ctx, s, r)
}

// shardMeasurements describes the measurements that a tenant has in one shard.
type shardMeasurements struct {
	place       history.Place // without a device
	shared      bool          // see Service.isShared
	kept        Kept
	oldest, end int64 // no visible measurement lies outside this time range, which may be empty
}

// measurementsIn waits until fewer than the maximum of reads over many devices are running, and then looks up the
// tenant's measurements in a shard. Unless it fails, the caller must call done when it has finished reading.
func (s *Service) measurementsIn(ctx context.Context, shard ids.Shard) (m shardMeasurements, done func(), err error) {
	m = shardMeasurements{place: history.Place{State: s.local(), Shard: shard}, kept: s.kept()}
	var found bool
	var first, last series.Bucket
	m.place.Tenant, found, err = history.TenantOf(s.local(), shard, s.tenant)
	if found && err == nil {
		all := history.Everyone{State: s.local(), Shard: shard, Tenant: m.place.Tenant}
		first, last, found, err = all.Span(wire.ClassMeasurement, wire.ClassChunk)
	}
	if found && err == nil {
		m.oldest = max(m.kept.Oldest(Measurements), first.Start())
		m.end = last.End()
		m.shared, err = s.isShared(shard)
	}
	if err != nil {
		return m, nil, err
	}
	select {
	case bandReaders <- struct{}{}:
		return m, func() { <-bandReaders }, nil
	case <-ctx.Done():
		return m, nil, ctx.Err()
	}
}

func (m *shardMeasurements) isEmpty() bool { return m.oldest >= m.end }

// readConsumption applies the request's plan to each of its devices.
func (s *Service) readConsumption(ctx context.Context, _ owner.Here, r *consumption.Request) (part consumption.Part, err error) {
	tooLarge := len(r.IDs) > consumption.MaxDevicesPerCall || len(r.IDs)*len(r.Plan.Periods) > consumption.MaxResultsPerCall
	if tooLarge || !r.Plan.IsValid() {
		return part, owner.RequestError("the request for consumption has too many devices or periods, or an invalid plan")
	}
	stored, done, err := s.measurementsIn(ctx, r.In)
	if err != nil {
		return part, err
	}
	defer done()
	var meter metering.Meter
	for _, id := range r.IDs {
		reader := meterReader{shardMeasurements: stored, request: r, read: &part.Read, meter: &meter}
		reader.place.Device = id
		var results consumption.DeviceResults
		if results.Endpoint, err = reader.readRegistration(); err != nil {
			return part, err
		}
		err = reader.readCutoff(s.tenant)
		if err != nil {
			return part, err
		}
		results.Periods, err = reader.results(ctx)
		if err == nil && r.WithGroups {
			results.Groups, err = s.directGroups(r.In, id)
		}
		if err != nil || part.Read > r.MaxRead {
			return part, err
		}
		results.Predecessor = reader.predecessor
		results.Successor = reader.successor
		part.Devices = append(part.Devices, results)
		runtime.Gosched() // an export takes minutes, and must not keep the devices' messages waiting
	}
	return part, nil
}

// directGroups returns the IDs of the objects that have the device as a child asset.
func (s *Service) directGroups(shard ids.Shard, device ids.Object) (groupIDs []ids.Object, err error) {
	prefix := groups.Prefix(device, platform.AssetParents)
	err = s.local().Scan(shard, wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if link, ok := groups.ParseKey(key); ok {
			groupIDs = append(groupIDs, link.Other)
		}
		return true
	})
	return groupIDs, err
}
