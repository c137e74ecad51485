package images

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/node/binaries"
)

const (
	// holdGrace is how long a hold lasts without an update that names its image. It covers
	// the time from Resolve to the commit of the job, and clocks that differ.
	holdGrace  = 10 * time.Minute
	sweepEvery = 5 * time.Minute
)

// Run ends the holds that no update needs. When ctx is done it ends the fetches under way,
// and returns.
func (s *Service) Run(ctx context.Context) {
	defer s.fetches.stop()
	ticker := time.NewTicker(sweepEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			if err := s.sweep(ctx, now); err != nil && ctx.Err() == nil {
				s.o.Logger.Warn("unused firmware images stay until the next sweep", "error", err)
			}
		}
	}
}

// sweep releases the unused images of the shards that are led here. It releases nothing
// unless it could read the updates of all shards.
func (s *Service) sweep(ctx context.Context, now time.Time) error {
	unused, err := s.heldBefore(now.Add(-holdGrace))
	if err != nil || len(unused) == 0 {
		return err
	}
	err = s.eachJob(ctx, func(job *firmware.Job) bool {
		if job.NeedsImage() {
			delete(unused, job.Image.Ref)
		}
		return len(unused) > 0
	})
	if err != nil {
		return err
	}
	for _, image := range unused {
		if at, led := s.o.Door.Led(s.env.Shards.OfObject(image.Object)); led {
			err = errors.Join(err, s.o.Fleet.EndHold(ctx, at, image))
		}
	}
	return err
}

// heldBefore finds the images, by Ref, that no update has asked for since then.
func (s *Service) heldBefore(then time.Time) (map[string]binaries.Image, error) {
	old := map[string]binaries.Image{}
	for shard := range ids.Shard(s.env.Shards) {
		if _, led := s.o.Door.Led(shard); !led {
			continue
		}
		err := binaries.EachImage(s.env.State, shard, nil, func(i binaries.Image) {
			if !i.Held.IsZero() && i.Held.Before(then) {
				old[refOf(i)] = i
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return old, nil
}

// eachJob visits the updates of all tenants until visit returns false.
func (s *Service) eachJob(ctx context.Context, visit func(*firmware.Job) bool) error {
	more := true
	for shard := range ids.Shard(s.env.Shards) {
		err := firmware.Each(s.o.State, shard, func(_ ids.Endpoint, job *firmware.Job) bool {
			more = visit(job)
			return more && ctx.Err() == nil
		})
		if err = errors.Join(err, ctx.Err()); err != nil || !more {
			return err
		}
	}
	return nil
}
