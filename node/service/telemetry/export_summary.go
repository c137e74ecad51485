package telemetry

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// maxOpenSummaries limits the summaries that are computed at once, which are those of one period in one shard.
const maxOpenSummaries = 500_000

// EachSummary calls visit for the summaries of the measurements that match the filter. It implements api.Telemetry.
//
// It reads each measurement once. Within a period, it finishes one shard before it begins the next, so it holds only
// one shard's summaries.
func (s *Service) EachSummary(ctx context.Context, f api.MeasurementFilter, periods api.Periods, visit func(*api.Summary) error) error {
	f.Revert = false
	z := summarizer{periods: &periodFinder{Periods: periods, time: -1}, visit: visit, open: map[summaryKey]*api.Summary{}}
	err := s.eachInBlocks(ctx, f, shardHeap{periods: z.periods}, func(m *api.StoredMeasurement) error {
		return z.add(m, s.Env.Shards.OfObject(m.Device))
	})
	if err != nil {
		return err
	}
	return z.flush()
}

// periodFinder finds the periods of times. It remembers its last result, because many measurements share their time.
type periodFinder struct {
	api.Periods
	time, start int64
}

// startOf returns the beginning of the period that contains a time. Both are in Unix milliseconds.
func (p *periodFinder) startOf(ms int64) int64 {
	if ms != p.time {
		p.time = ms
		p.start = p.Length.StartIn(time.UnixMilli(ms), p.Zone).UnixMilli()
	}
	return p.start
}

// summarizer turns measurements into summaries. It must get each source's measurements oldest first, and those of one
// period and shard without others between them.
type summarizer struct {
	periods *periodFinder
	visit   func(*api.Summary) error

	start int64
	shard ids.Shard
	open  map[summaryKey]*api.Summary // of that period and shard
}

type summaryKey struct {
	source ids.Object
	series series.Series
}

func (z *summarizer) add(m *api.StoredMeasurement, shard ids.Shard) error {
	start := z.periods.startOf(m.Time)
	if start != z.start || shard != z.shard {
		err := z.flush()
		if err != nil {
			return err
		}
		z.start = start
		z.shard = shard
	}
	for i, value := range m.Row.Values {
		key := summaryKey{m.Device, m.Shape.Series[i]}
		summary := z.open[key]
		if summary == nil {
			summary = &api.Summary{Start: start, Source: m.Device, SourceName: m.SourceName, Endpoint: m.Endpoint, Series: key.series}
			z.open[key] = summary
		}
		summary.Add(value)
		summary.Last = value
	}
	if len(z.open) > maxOpenSummaries {
		return api.Refuse(api.ErrUnprocessable, "More than %d series would have to be summarized at once. "+
			"Select the devices with a group or a search filter.", maxOpenSummaries)
	}
	return nil
}

// flush visits the open summaries in order, and forgets them.
func (z *summarizer) flush() error {
	sorted := slices.SortedFunc(maps.Values(z.open), func(a, b *api.Summary) int {
		if a.Source != b.Source {
			return cmp.Compare(a.Source, b.Source)
		}
		return cmp.Or(cmp.Compare(a.Series.Fragment, b.Series.Fragment), cmp.Compare(a.Series.Name, b.Series.Name),
			cmp.Compare(a.Series.Unit, b.Series.Unit))
	})
	clear(z.open)
	for _, summary := range sorted {
		err := z.visit(summary)
		if err != nil {
			return err
		}
	}
	return nil
}
