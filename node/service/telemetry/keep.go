package telemetry

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/internal/util/parallel"
	"dormouse/node/core/owner"
)

// tasks are the service's maintenance tasks. They run independently, so that an error in one does not stop the others.
var tasks = []struct {
	name  string
	every time.Duration
	work  func(*Service, context.Context, owner.Here) error
}{
	{"expiry", time.Hour, (*Service).expireShard},
	{"packing", time.Hour, (*Service).packClosedBuckets},
	{"early-packing", time.Minute, (*Service).packBusySources},
	{"thinning", time.Hour, (*Service).thinShard},
}

// upkeep holds the runners and counters of the maintenance tasks.
type upkeep struct {
	runners         []*owner.Runner
	packed, expired atomic.Int64
}

func (s *Service) newUpkeep() *upkeep {
	u := new(upkeep)
	for _, t := range tasks {
		task := owner.Task{Name: t.name, Every: t.every, Delay: time.Minute}
		u.runners = append(u.runners, s.Options.Door.NewMaintenance(task, func(ctx context.Context, at owner.Here) error {
			return t.work(s, ctx, at)
		}))
	}
	return u
}

// Keep runs the service's background work for the shards that this node leads, until ctx is done. It packs
// old measurements into compact chunks, deletes expired data, and transfers the data of devices that have
// moved to another tenant. Failures are logged through the logger of Options.Door.
func (s *Service) Keep(ctx context.Context, _ *slog.Logger) {
	runners := append(slices.Clone(s.upkeep.runners), s.transfers)
	if s.heads != nil {
		index := s.Options.Door.NewRunner("cannot index the oldest and newest measurements", s.prepareHeads)
		index.Delay = 5 * time.Second // devices need the disk first, and have not arrived yet when a leadership begins
		runners = append(runners, index)
	}
	owner.RunAll(ctx, runners...)
}

// KeepShard packs the old measurements of one shard into chunks, and deletes the shard's expired data.
func (s *Service) KeepShard(ctx context.Context, at owner.Here) (err error) {
	for _, t := range tasks {
		err = errors.Join(err, t.work(s, ctx, at))
	}
	return err
}

// PackedMeasurements returns how many measurements this node has packed since it started.
func (s *Service) PackedMeasurements() int64 { return s.upkeep.packed.Load() }

// ExpiredBuckets returns how often this node has deleted a tenant's expired time buckets from a shard since it started.
func (s *Service) ExpiredBuckets() int64 { return s.upkeep.expired.Load() }

// sourcesPerStep is the number of managed objects whose data one step of maintenance rewrites.
const sourcesPerStep = 8

// writeTogether calls write for all items concurrently, so that the writes share their commits.
func writeTogether[T any](items []T, write func(T) error) error {
	return cmp.Or(parallel.Map(items, write)...)
}

// tenantsOf returns the numbers of the tenants that have ever had data in a shard, by their stored names.
func (s *Service) tenantsOf(at owner.Here) (map[string]series.Tenant, error) {
	return (&history.Keeper{State: s.Env.State, Shard: at.Shard()}).Tenants()
}
