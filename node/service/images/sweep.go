package images

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/campaigns"
)

const (
	// holdGrace is how long a firmware image stays protected from deletion after it was last requested, even
	// if no stored update refers to it. It covers the gap between [Service.Resolve] and the commit of the
	// update, as well as clock differences between nodes.
	holdGrace  = 10 * time.Minute
	sweepEvery = 5 * time.Minute
)

// Run periodically releases the firmware images that no update needs any more. When ctx is done, it
// cancels the running fetches and returns.
func (s *Service) Run(ctx context.Context) {
	defer s.fetches.stop()
	s.runner.Run(ctx)
}

func (s *Service) sweepNow(ctx context.Context, at owner.Here) error {
	return s.sweep(ctx, at, s.env.MaintenanceTime(time.Now()))
}

// sweep ends the protection from deletion of those firmware images in a shard that nothing uses any more. An
// update or a bulk operation in any shard may use an image, so sweep changes nothing unless it can read them
// in all shards.
func (s *Service) sweep(ctx context.Context, at owner.Here, now time.Time) error {
	unused, err := s.heldBefore(at.Shard(), now.Add(-holdGrace))
	if err != nil || len(unused) == 0 {
		return err
	}
	err = s.eachJob(ctx, func(job *firmware.Job) bool {
		if job.NeedsImage() {
			delete(unused, job.Image.Ref)
		}
		for _, p := range job.Packages() { // a package list pins the files that it has checked
			maps.DeleteFunc(unused, isPinnedBy(p.URL))
		}
		return len(unused) > 0
	})
	if err == nil {
		err = s.keepBulkOperationImages(unused, now)
	}
	if err != nil {
		return err
	}
	for _, image := range unused {
		err = errors.Join(err, s.o.Holds.EndHold(ctx, at, image))
	}
	return err
}

// keepBulkOperationImages deletes from the map unused, which holds the firmware images that are about to be released,
// every image that a bulk operation still needs.
func (s *Service) keepBulkOperationImages(unused map[string]binaries.Image, now time.Time) (err error) {
	for shard := ids.Shard(0); shard < ids.Shard(s.env.Shards) && len(unused) > 0; shard++ {
		err = campaigns.EachRollout(s.env, s.o.State, shard, now, func(r campaigns.Rollout) {
			copyID := s.copyID(r.Tenant, r.Package.Name, r.Package.Version, r.Package.URL)
			maps.DeleteFunc(unused, isPinnedBy(r.Package.URL))
			maps.DeleteFunc(unused, func(_ string, i binaries.Image) bool { return i.Object == copyID })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isPinnedBy returns a predicate that reports whether a firmware image is the one that the given URL refers
// to. The URL must identify both the image's file and, by a SHA-256 digest, its exact content.
func isPinnedBy(address string) func(string, binaries.Image) bool {
	_, pin, _ := platform.CutPin(address)
	file, _ := platform.BinaryOfURL(address)
	return func(_ string, i binaries.Image) bool { return i.Object == file && bytes.Equal(i.SHA256, pin.SHA256) }
}

// heldBefore returns the firmware images in a shard that are protected from deletion, but were last requested
// before the given time. The result is keyed by firmware.Image.Ref.
func (s *Service) heldBefore(shard ids.Shard, then time.Time) (map[string]binaries.Image, error) {
	old := map[string]binaries.Image{}
	err := binaries.EachImage(s.env.State, shard, nil, func(i binaries.Image) {
		if !i.Held.IsZero() && i.Held.Before(then) {
			old[refOf(i)] = i
		}
	})
	return old, err
}

// eachJob calls visit for every firmware job of all tenants in all shards, until visit returns false.
func (s *Service) eachJob(ctx context.Context, visit func(*firmware.Job) bool) error {
	more := true
	for shard := range ids.Shard(s.env.Shards) {
		err := firmware.Each(s.o.State, shard, func(_ ids.Endpoint, job *firmware.Job) bool {
			more = visit(job)
			return more && ctx.Err() == nil
		})
		err = errors.Join(err, owner.Pause(ctx))
		if err != nil || !more {
			return err
		}
	}
	return nil
}
