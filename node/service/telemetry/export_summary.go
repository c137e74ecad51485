package telemetry

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// maxOpenSummaries limits the series of one device in one period. Their indexes must fit into a sequence number.
const maxOpenSummaries = 50_000

// In a run, a summary has the form of a measurement at the beginning of its period. Its shape has only its series, and its
// row has these values.
const (
	summaryCount = iota
	summaryMin
	summaryMax
	summaryMean
	summaryLast
	summaryValues
)

// EachSummary calls visit for the summaries of the measurements that match the filter. The shards compute them, so only
// the results are sent and sorted. It implements api.Telemetry.
func (s *Service) EachSummary(ctx context.Context, f api.MeasurementFilter, periods api.Periods, visit func(*api.Summary) error) error {
	f.Revert = false
	x, err := s.newExport(f)
	if err != nil {
		return err
	}
	x.args.Every = periods.Length
	x.args.Zone = periods.Zone.String()
	x.periods = &periodFinder{Periods: periods}
	var summary api.Summary
	return x.each(ctx, func(m *api.StoredMeasurement) error {
		v := m.Row.Values
		if len(v) != summaryValues || len(m.Shape.Series) != 1 {
			return series.ErrRecord
		}
		summary = api.Summary{
			Start: m.Time, Source: m.Device, SourceName: m.SourceName, Endpoint: m.Endpoint, Series: m.Shape.Series[0],
			Count: int(v[summaryCount].Float64()), Min: v[summaryMin], Max: v[summaryMax], Mean: v[summaryMean].Float64(), Last: v[summaryLast],
		}
		return visit(&summary)
	})
}

// period is the range [start, end) of Unix milliseconds.
type period struct{ start, end int64 }

// periodFinder finds the periods of times. It remembers them, because the calendar is slow and devices share their periods.
type periodFinder struct {
	api.Periods
	known  []period // sorted
	latest int      // the index of the latest result
}

// of returns the period that contains a time.
func (p *periodFinder) of(ms int64) period {
	p.latest++
	if p.latest < len(p.known) && p.known[p.latest].start <= ms && ms < p.known[p.latest].end {
		return p.known[p.latest]
	}
	p.latest, _ = slices.BinarySearchFunc(p.known, ms, func(known period, ms int64) int { return cmp.Compare(known.end-1, ms) })
	if p.latest == len(p.known) || ms < p.known[p.latest].start {
		p.known = slices.Insert(p.known, p.latest, p.compute(ms))
	}
	return p.known[p.latest]
}

func (p *periodFinder) compute(ms int64) period {
	startOf := func(ms int64) int64 { return p.Length.StartIn(time.UnixMilli(ms), p.Zone).UnixMilli() }
	found := period{start: startOf(ms)}
	found.end = found.start
	for step := time.Hour.Milliseconds(); found.end <= ms; step *= 2 {
		found.end = startOf(ms + step)
	}
	for earlier := startOf(found.end - 1); earlier > ms; earlier = startOf(earlier - 1) {
		found.end = earlier
	}
	return found
}

// summarizer adds the summaries of one device after another to a run.
type summarizer struct {
	run     *runBuilder
	periods periodFinder

	series  map[series.Series]*openSummary
	shapes  map[*series.Shape][]*openSummary // for each of their values
	columns [][]*openSummary                 // the entry of shapes for each layout of the current readings

	begin  series.Key // of the current device; N is the number of summaries to omit from the period at that time
	period period
	open   []*openSummary // those that have values in the period
}

// openSummary is the summary of one series of the current device in the current period.
type openSummary struct {
	shape series.Shape // has only that series
	series.Extent
	last series.Number
}

func newSummarizer(run *runBuilder, a *runArgs) (*summarizer, error) {
	zone, err := api.LoadZone(a.Zone)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(slices.Collect(maps.Values(api.SummaryPeriods)), a.Every) {
		return nil, owner.RequestError("the request for summaries has an unknown period")
	}
	return &summarizer{
		run: run, periods: periodFinder{Periods: api.Periods{Length: a.Every, Zone: zone}},
		series: map[series.Series]*openSummary{}, shapes: map[*series.Shape][]*openSummary{},
	}, nil
}

// addDevice adds the summaries of a device from the given one on, until the run is full.
func (z *summarizer) addDevice(begin series.Key) error {
	z.begin = begin
	z.period = period{}
	for some, err := range z.run.reader.between(begin.Device, begin.Time, z.run.reader.to) {
		if err == nil {
			err = z.add(some)
		}
		if err != nil || z.run.next != nil {
			return err
		}
	}
	return z.flush()
}

func (z *summarizer) add(some *readings) error {
	z.columns = z.columns[:0]
	for _, shape := range some.Shapes {
		z.columns = append(z.columns, z.columnsOf(shape))
	}
	for i := range some.Entries {
		e := &some.Entries[i]
		if e.Time >= z.period.end {
			err := z.flush()
			if err != nil || z.run.next != nil {
				return err
			}
			z.period = z.periods.of(e.Time)
		}
		values := some.Values[e.First:]
		for column, summary := range z.columns[e.Layout] {
			if summary.Count == 0 {
				z.open = append(z.open, summary)
			}
			summary.Add(values[column])
			summary.last = values[column]
		}
		if len(z.open) > maxOpenSummaries {
			return tooManySeries(some.Device)
		}
	}
	return nil
}

func tooManySeries(device ids.Object) error {
	return api.Refuse(api.ErrUnprocessable, "The source with ID %s has more than %d series in one period, which is too many for a summary.",
		device, maxOpenSummaries)
}

// columnsOf returns the summary for each value of a shape, which may be nil.
func (z *summarizer) columnsOf(shape *series.Shape) []*openSummary {
	columns, isKnown := z.shapes[shape]
	if isKnown || shape == nil {
		return columns
	}
	for _, one := range shape.Series {
		if z.series[one] == nil {
			z.series[one] = &openSummary{shape: series.Shape{Series: []series.Series{one}}}
		}
		columns = append(columns, z.series[one])
	}
	if len(z.shapes) >= history.MaxShapes {
		clear(z.shapes)
	}
	z.shapes[shape] = columns
	return columns
}

// flush adds the open summaries to the run in the order of their series, and empties them.
func (z *summarizer) flush() error {
	slices.SortFunc(z.open, func(a, b *openSummary) int {
		x := &a.shape.Series[0]
		y := &b.shape.Series[0]
		return cmp.Or(cmp.Compare(x.Fragment, y.Fragment), cmp.Compare(x.Name, y.Name), cmp.Compare(x.Unit, y.Unit))
	})
	for i, s := range z.open {
		key := series.Key{Device: z.begin.Device, Time: z.period.start, N: uint16(i)}
		if key.Time != z.begin.Time || key.N >= z.begin.N {
			mean, _ := series.Double(s.Mean) // a mean is finite
			values := [summaryValues]series.Number{series.Int(int64(s.Count)), s.Min, s.Max, mean, s.last}
			err := z.run.add(key, &s.shape, &series.Row{Values: values[:]})
			if err != nil || z.run.next != nil {
				return err
			}
		}
		s.Extent = series.Extent{}
	}
	z.open = z.open[:0]
	return nil
}
