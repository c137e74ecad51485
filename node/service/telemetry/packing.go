package telemetry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// packBytes limits what one step of packing writes.
const packBytes = 192 << 10

// packClosedBuckets closes the time buckets of a shard that have ended, and packs their measurements.
func (s *Service) packClosedBuckets(ctx context.Context, at owner.Here) error {
	for {
		done, err := s.packStep(context.WithoutCancel(ctx), at)
		if err != nil || done {
			return err
		}
		if err := owner.Pause(ctx); err != nil {
			return err
		}
	}
}

// packStep packs some measurements. It reads and encodes them outside the shard's loop, so no device waits for that.
func (s *Service) packStep(ctx context.Context, at owner.Here) (done bool, err error) {
	packing := &s.locks.shards[at.Shard()].packing
	packing.Lock()
	defer packing.Unlock()
	firstOpen := series.BucketOf(max(0, s.Env.MaintenanceTime(time.Now()).Add(-history.PackDelay).UnixMilli()))
	if isDue, err := history.IsPackingDue(s.Env.State, at.Shard(), firstOpen); err != nil || !isDue {
		return true, err
	}
	var step *history.PackStep
	err = writeWithPacker(ctx, at, func(p *history.Packer, fx *endpoint.Effects) error {
		step = p.Begin(firstOpen, &fx.Batch)
		fx.Replies = append(fx.Replies, func(err error) {
			if err != nil {
				p.Ended(err)
			}
		})
		return nil
	})
	if err != nil {
		return false, err
	}
	step.Prepare(packBytes)
	finish := func(p *history.Packer, fx *endpoint.Effects) error {
		fx.Replies = append(fx.Replies, p.Ended)
		return p.Finish(step, &fx.Batch)
	}
	err = writeWithPacker(ctx, at, finish)
	if err == nil {
		s.upkeep.packed.Add(int64(step.Rows()))
	}
	step.Release()
	return false, err
}

// writeWithPacker is like owner.Here.Write, and passes the shard's packer to write.
func writeWithPacker(ctx context.Context, at owner.Here, write func(*history.Packer, *endpoint.Effects) error) error {
	return at.Write(ctx, func(_ time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		p, err := shard.Data().Packer()
		if err != nil {
			return err
		}
		return write(p, fx)
	})
}

// packBusySources packs the measurements of the managed objects that report too often to wait until their time
// bucket is closed. It needs no stored position, because such an object is noted again at its next measurement.
func (s *Service) packBusySources(ctx context.Context, at owner.Here) error {
	busy, err := owner.Result(func(busy *map[series.Tenant][]ids.Object) error {
		return writeWithPacker(ctx, at, func(p *history.Packer, _ *endpoint.Effects) error {
			*busy = p.TakeBusy()
			return nil
		})
	})
	if err != nil || len(busy) == 0 {
		return err
	}
	tenants, failed := s.tenantsOf(at)
	for name, number := range tenants {
		for sources := range slices.Chunk(busy[number], sourcesPerStep) {
			err := writeTogether(sources, func(source ids.Object) error { return s.In(name).packSource(ctx, at, source) })
			failed = cmp.Or(failed, err)
			if owner.Pause(ctx) != nil {
				return ctx.Err()
			}
		}
	}
	return failed
}

// packSource packs some of a managed object's measurements in the open time bucket.
func (s *Service) packSource(ctx context.Context, at owner.Here, source ids.Object) error {
	rows, err := owner.Result(func(rows *int) error {
		return s.write(ctx, at, source, asChange, func(_ time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			*rows, err = r.PackOpen(b)
			return err
		})
	})
	s.upkeep.packed.Add(int64(rows))
	if isNotFound(err) || errors.Is(err, api.ErrBusy) {
		return nil
	}
	return err
}
