package telemetry

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

const (
	// maxRelativeAge is how far before its arrival a reading with a relative timestamp is searched for.
	maxRelativeAge = 35 * 24 * time.Hour
	// redateSources is the number of sources that one call of redateStep corrects.
	redateSources = 64
)

// redateArgs are the arguments of one step of correcting the times of measurements in a shard.
type redateArgs struct {
	shardArgs
	From  int64 `json:"from"` // Unix milliseconds
	Began int64 `json:"began"`
	To    int64 `json:"to"`
	By    int64 `json:"by"` // milliseconds

	// These fields say where the step begins.
	Tenant series.Tenant `json:"tenant"`
	Bucket series.Bucket `json:"bucket"`
	After  ids.Object    `json:"after"`
}

var redateMeasurements = owner.New("redateMeasurements", owner.Again, (*Service).redateStep)

// Redate corrects the measurements that the devices of all tenants have reported while a clock showed a time between
// from and to. It moves them back by the time that the clock was ahead. It changes only measurements that lie
// more than a day in the future, and can be repeated.
func (s *Service) Redate(ctx context.Context, from, to time.Time, ahead time.Duration) (failed error) {
	began := unix(from, 0)
	from = timing.Max(from.Add(-maxRelativeAge), s.Env.RecordTime(time.Now()).Add(nodeenv.MaxClockLead))
	if !from.Before(to) {
		return nil
	}
	for shard := range ids.Shard(s.Env.Shards) {
		next := &redateArgs{shardArgs: shardArgs{shard}, From: min(unix(from, 0), series.MaxTime), Began: began, To: unix(to, 0), By: ahead.Milliseconds()}
		for next != nil && s.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
			var err error
			next, err = redateMeasurements.Call(ctx, s, *next)
			if err != nil {
				failed = cmp.Or(failed, err)
				break
			}
		}
	}
	return cmp.Or(failed, ctx.Err())
}

// redateStep corrects the measurements of some sources. It returns the arguments of the next step, or nil at the end.
func (s *Service) redateStep(ctx context.Context, at owner.Here, a *redateArgs) (*redateArgs, error) {
	tenants, err := s.tenantsOf(at)
	if err != nil {
		return nil, err
	}
	next := *a
	for _, name := range slices.SortedFunc(maps.Keys(tenants), func(x, y string) int { return cmp.Compare(tenants[x], tenants[y]) }) {
		if tenants[name] < next.Tenant {
			continue
		}
		all := history.Everyone{State: s.Env.State, Shard: at.Shard(), Tenant: tenants[name]}
		for b := int(max(next.Bucket, series.BucketOf(a.From))); b <= int(series.BucketOf(a.To-1)); b++ {
			sources, err := all.Sources(series.Bucket(b), next.After, redateSources, wire.ClassMeasurement, wire.ClassChunk)
			if err != nil {
				return nil, err
			}
			if len(sources) > 0 {
				next.Tenant = all.Tenant
				next.Bucket = series.Bucket(b)
				next.After = sources[len(sources)-1]
				return &next, writeTogether(sources, func(source ids.Object) error { return s.In(name).redateSource(ctx, at, source, a) })
			}
			next.After = 0
		}
		next.Bucket = 0
	}
	return nil, nil
}

// redateSource corrects the measurements of a device. Those of other managed objects were dated by their senders.
func (s *Service) redateSource(ctx context.Context, at owner.Here, source ids.Object, a *redateArgs) error {
	_, isDevice, _, err := s.Sources.Source(s.tenant, source)
	if err != nil {
		return err
	}
	for more := isDevice; more; {
		more = false
		err = s.rewriteQuietly(ctx, at, source, func(r *history.Recorder, b *wire.Batch) (err error) {
			more, err = r.RedateAndRetract(time.Now(), a.From, a.Began, a.To, a.By, b)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
