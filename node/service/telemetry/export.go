package telemetry

import (
	"context"
	"errors"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// windowGrowth is the factor by which the length of a window changes at most.
const windowGrowth = 4

// errWindowTooLong ends the loading of a window whose runs take more space than they may.
var errWindowTooLong = errors.New("the window of an export has too many measurements")

// EachMeasurement calls visit for each measurement that matches the filter, in the order of [Service.Measurements]. It gives
// way to devices, and implements api.Telemetry.
func (s *Service) EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	x, err := s.newExport(f)
	if err != nil {
		return err
	}
	return x.each(ctx, visit)
}

// export turns the order of the store, which is by device, into the order by time. It takes one window of time after
// another, puts all runs of the window into a spool, and merges them. The first window is the whole range, so most exports
// read each record once.
type export struct {
	service *Service
	args    runArgs // their times are those that have not been exported yet
	shards  []ids.Shard
	periods *periodFinder // nil unless the export has summaries, whose periods a window must not divide

	span       int64 // the length of the next window in milliseconds
	shardBytes int64 // the size of one shard's runs at which a window is given up for a shorter one
}

func (s *Service) newExport(f api.MeasurementFilter) (*export, error) {
	f, err := s.simplifySelection(f)
	if err != nil {
		return nil, err
	}
	x := &export{
		service: s, args: runArgs{findArgs: findArgsOf(f)}, shards: listing.ShardRange(0, ids.Shard(s.Env.Shards)),
		span: series.MaxTime + 1, shardBytes: s.exportLimits.spool / int64(s.Env.Shards),
	}
	if f.HasSource {
		x.shards = []ids.Shard{s.Env.Shards.OfObject(f.Source)}
		err = s.checkSource(f.Source)
	}
	return x, err
}

// each visits all measurements or summaries in list order.
func (x *export) each(ctx context.Context, visit func(*api.StoredMeasurement) error) error {
	x.args.From = max(x.args.From, 0)
	x.args.To = min(x.args.To, series.MaxTime+1)
	for x.args.From < x.args.To {
		err := x.eachInWindow(ctx, visit)
		if err != nil {
			return err
		}
	}
	return nil
}

// eachInWindow exports the next window, unless that proves too long. In either case, it chooses the length of the next one.
func (x *export) eachInWindow(ctx context.Context, visit func(*api.StoredMeasurement) error) error {
	w := x.window(x.span)
	canShrink := w != x.window(1)
	runs := x.service.newSpool(len(x.shards))
	defer runs.close()
	err := x.load(ctx, w, runs, canShrink)
	largest := runs.largestShard()
	if canShrink && (errors.Is(err, errWindowTooLong) || runs.isFull) {
		x.shardBytes = min(x.shardBytes, largest)
		err = x.narrowToMeasurements(ctx)
		x.span = max(1, min(w.To-w.From, x.args.To-x.args.From)/windowGrowth)
		return err
	}
	if err != nil {
		return err
	}
	factor := min(windowGrowth, float64(x.shardBytes)/2/float64(max(largest, 1)))
	x.span = max(1, int64(factor*float64(w.To-w.From)))
	if w.Reverse {
		x.args.To = w.From
	} else {
		x.args.From = w.To
	}
	return x.service.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
		return runs.merge(ctx, w.Reverse, visit)
	})
}

// window returns the first times that remain. It has at most the given length, but at least one whole period.
func (x *export) window(span int64) history.Window {
	w := history.Window{From: x.args.From, To: x.args.To, Reverse: x.args.Revert}
	switch {
	case w.To-w.From <= span:
	case w.Reverse:
		w.From = w.To - span
	case x.periods == nil:
		w.To = w.From + span
	default:
		w.To = min(w.To, max(x.periods.of(w.From).end, x.periods.of(w.From+span).start))
	}
	return w
}

// load puts all runs of a window into the spool.
func (x *export) load(ctx context.Context, w history.Window, runs *spool, canShrink bool) error {
	return x.inEachShard(ctx, func(ctx context.Context, index int, a runArgs) error {
		a.From = w.From
		a.To = w.To
		for {
			next, err := x.service.askForRun(ctx, a)
			if err != nil {
				return err
			}
			size, err := runs.add(index, &next)
			if err != nil || next.Next == nil {
				return err
			}
			if canShrink && size > x.shardBytes {
				return errWindowTooLong
			}
			a.Begin = *next.Next
		}
	})
}

// narrowToMeasurements removes the times before the first and after the last time bucket that has any measurements.
func (x *export) narrowToMeasurements(ctx context.Context) error {
	ranges := make([]run, len(x.shards))
	err := x.inEachShard(ctx, func(ctx context.Context, index int, a runArgs) (err error) {
		a.OnlyRange = true
		ranges[index], err = x.service.askForRun(ctx, a)
		return err
	})
	x.args.From, x.args.To = x.args.To, x.args.From
	for _, r := range ranges {
		if r.From < r.To {
			x.args.From = min(x.args.From, r.From)
			x.args.To = max(x.args.To, r.To)
		}
	}
	return err
}

// inEachShard calls ask concurrently for the shards that have any selected devices, with their indexes in x.shards.
func (x *export) inEachShard(ctx context.Context, ask func(ctx context.Context, index int, a runArgs) error) error {
	return parallel.UntilError(ctx, parallel.Width(), x.shards, func(ctx context.Context, shard ids.Shard) error {
		a := x.args
		var isNeeded bool
		a.findArgs, isNeeded = a.in(x.service.Env.Shards, shard)
		if !isNeeded {
			return nil
		}
		return ask(ctx, int(shard-x.shards[0]), a)
	})
}

// askForRun calls readRun. A node of release 0.7.0 lacks that method, so this node then reads the shard's records from it.
func (s *Service) askForRun(ctx context.Context, a runArgs) (run, error) {
	result, err := readRun.Call(ctx, s, a)
	var rejection interface{ Code() uint16 }
	if s.Env.FormatLevel() >= format.Ninth || !errors.As(err, &rejection) {
		return result, err
	}
	remote := *s
	remote.frozen = liveState{listing.Request(s.State)}
	return remote.readRun(ctx, owner.Here{}, &a)
}

// liveState takes the place of a snapshot for a shard that another node leads.
type liveState struct{ wire.Reader }

func (liveState) Close() error { return nil }
