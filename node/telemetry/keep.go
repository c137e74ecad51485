package telemetry

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/owner"
)

const (
	// keepEvery is the interval at which a node packs old measurements into compact chunks and deletes
	// expired data.
	keepEvery = time.Hour
	// packDelay is how long the server waits for late measurements after the end of a time bucket (a fixed period
	// of storage), before it packs the bucket's measurements into compact chunks.
	packDelay = 48 * time.Hour
	// packBytes is the amount of measurement data that is packed into compact chunks in one step. Between
	// steps, packing pauses for packPause so that the shard can serve its devices.
	packBytes = 64 << 10
	packPause = 20 * time.Millisecond
)

// Keep runs the service's background work for the shards that this node leads, until ctx is done. It packs
// old measurements into compact chunks, deletes expired data, and transfers the data of devices that have
// moved to another tenant. Failures are logged through the logger of Options.Door.
func (s *Service) Keep(ctx context.Context, _ *slog.Logger) {
	r := s.Options.Door.NewRunner("cannot pack measurements or delete expired data", func(ctx context.Context, at owner.Here) (next time.Time, err error) {
		if s.Env.FormatLevel() >= format.Second {
			err = s.KeepShard(ctx, at)
		}
		return time.Now().Add(keepEvery), err
	})
	r.Delay = time.Minute
	var all sync.WaitGroup
	all.Go(func() { r.Run(ctx) })
	all.Go(func() { s.transfers.Run(ctx) })
	if s.newest != nil {
		all.Go(func() { s.Options.Door.NewRunner("cannot find the newest measurements", s.prepareNewest).Run(ctx) })
	}
	all.Wait()
}

// KeepShard packs the old measurements of one shard into chunks, and deletes the shard's expired data.
func (s *Service) KeepShard(ctx context.Context, at owner.Here) error {
	for done := false; !done; {
		s.locks.shards[at.Shard()].packing.Lock()
		err := at.Write(context.WithoutCancel(ctx), func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) (err error) {
			p, err := shard.Data().Packer()
			if err != nil {
				return err
			}
			if b := series.BucketOf(now.Add(-packDelay).UnixMilli()); b > p.Closed() {
				p.Close(b, &fx.Batch) // packing starts in the next step, when all earlier writes are committed
			} else if done, err = p.Step(packBytes, &fx.Batch); done && err == nil {
				err = s.expire(now, shard, fx)
			}
			if err != nil {
				p.Ended(err)
				return err
			}
			fx.Replies = append(fx.Replies, p.Ended)
			return nil
		})
		s.locks.shards[at.Shard()].packing.Unlock()
		if err != nil {
			return err
		}
		if !timing.Sleep(ctx, packPause) {
			return ctx.Err()
		}
	}
	return s.deleteExpiredByRules(ctx, at)
}

// deleteExpiredByRules deletes a shard's expired data that cannot be removed by dropping whole time buckets. For each
// tenant, it calls Service.thin, and then deletes the measurements that have expired under rules for a
// specific source.
//
// It does not search for individual measurements that have expired under a rule for all sources, because that
// would mean reading the whole shard. Service.expire and Service.thin delete those later, bucket by bucket.
func (s *Service) deleteExpiredByRules(ctx context.Context, at owner.Here) error {
	shard := at.Shard()
	keeper := history.Keeper{State: s.Env.State, Shard: shard}
	tenants, err := keeper.Tenants()
	if err != nil {
		return err
	}
	for name, number := range tenants {
		in := s.In(name)
		kept := in.kept()
		if err := in.thin(ctx, at, number, &kept); err != nil {
			return err
		}
		for _, r := range kept.Rules {
			if r.Source == 0 || r.Data&Measurements == 0 || s.Env.Shards.OfObject(r.Source) != shard {
				continue
			}
			err := in.removeAll(ctx, r.Source, removeArgs{Type: r.Type, Fragment: r.Fragment, To: r.Since})
			if err != nil && !isNotFound(err) { // the source may no longer exist
				return err
			}
		}
	}
	return nil
}

// expire deletes, for each tenant, the time buckets in which all data has expired. The caller must hold
// the shard's packing lock.
func (s *Service) expire(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
	tenants, err := shard.Data().Tenants()
	if err != nil {
		return err
	}
	p, err := shard.Data().Packer()
	if err != nil {
		return err
	}
	giving, err := s.givingTenants(shard.ID)
	if err != nil {
		return err
	}
	if err := s.expireFiles(now, shard.ID, giving, &fx.Batch); err != nil {
		return err
	}
	for name, number := range tenants {
		if giving[name] {
			continue
		}
		kept := s.Kept(name, now)
		if err := p.Expire(number, kept.Oldest(Measurements), &fx.Batch, wire.ClassMeasurement, wire.ClassChunk); err != nil {
			return err
		}
		// Events and alarms are stored in the same class.
		if err := p.Expire(number, kept.Oldest(Events|Alarms), &fx.Batch, wire.ClassReport); err != nil {
			return err
		}
	}
	return nil
}
