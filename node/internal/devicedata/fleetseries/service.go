package fleetseries

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// Finder finds the devices of a tenant; see backend.Search.
type Finder interface {
	Find(ctx context.Context, s words.Search, p backend.Page) (backend.Found, error)
}

// Reader reads the measurements of a tenant at the leaders of their shards. It is called
// concurrently.
type Reader interface {
	ReadBands(ctx context.Context, r Request) (Part, error)
	CountSeries(ctx context.Context, d Devices) (SeriesPart, error)
}

// Service answers the queries of one tenant, at any node.
type Service struct {
	Finder Finder
	Reader Reader
	Shards ids.Shards
}

// callsAtOnce is how many calls to leaders one query has under way.
const callsAtOnce = 4

var errTooSlow = backend.Refuse(backend.ErrUnprocessable, "Reading these values takes more than %d s. Choose a shorter time or fewer devices.", MaxTime/time.Second)

// withinMaxTime runs a query, and refuses it when MaxTime is over.
func withinMaxTime(ctx context.Context, query func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, MaxTime, errTooSlow)
	defer cancel()
	err := query(ctx)
	if errors.Is(context.Cause(ctx), errTooSlow) { // also without an error: a search that ran out of time has gaps
		return errTooSlow
	}
	return err
}

// selection is the devices that a filter finds.
type selection struct {
	names map[ids.Object]string
	gaps  backend.Gaps
}

// selectDevices refuses a filter with an unknown word, and one that finds more than MaxDevices.
func (s *Service) selectDevices(ctx context.Context, search words.Search) (selection, error) {
	all := selection{names: map[ids.Object]string{}}
	if len(search.Unknown) > 0 {
		return all, backend.Refuse(backend.ErrBadRequest, "The filter cannot be read. %s", search.Unknown[0].Text)
	}
	search = words.Search{Words: search.Words, Order: words.New, NamesOnly: true} // no device changes its place in this order
	for page := (backend.Page{Size: platform.MaxPageSize}); ; {
		found, err := s.Finder.Find(ctx, search, page)
		if err != nil {
			return all, err
		}
		if found.Count.Total > MaxDevices {
			return all, backend.Refuse(backend.ErrUnprocessable, "The filter finds %d devices, and at most %d can be read at once. Narrow it, for example by group: or type:.", found.Count.Total, MaxDevices)
		}
		if all.gaps.None() {
			all.gaps = found.Gaps
		}
		for i := range found.Devices {
			id, err := ids.ParseObject(found.Devices[i].ID)
			if err != nil {
				return all, err
			}
			all.names[id] = found.Devices[i].Name
		}
		if page.Cursor = found.Cursor; page.Cursor == "" {
			return all, nil
		}
	}
}

// batches divides the devices into calls to the leaders of their shards.
func (s *Service) batches(all *selection) (list []Devices) {
	byShard := make([][]ids.Object, s.Shards)
	for _, id := range slices.Sorted(maps.Keys(all.names)) {
		shard := s.Shards.OfObject(id)
		byShard[shard] = append(byShard[shard], id)
	}
	for shard, devices := range byShard {
		for some := range slices.Chunk(devices, devicesPerCall) {
			list = append(list, Devices{ids.Shard(shard), some})
		}
	}
	return list
}

// callEach calls a function for each item, several at a time. The first error ends all calls.
func callEach[A, R any](ctx context.Context, items []A, call func(context.Context, A) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(callsAtOnce)
	for i := range items {
		group.Go(func() (err error) {
			if err = ctx.Err(); err == nil {
				results[i], err = call(ctx, items[i])
			}
			return err
		})
	}
	return results, group.Wait()
}

// Series lists the series that the devices of a filter have had, the most frequent first.
func (s *Service) Series(ctx context.Context, search words.Search) (list SeriesList, err error) {
	err = withinMaxTime(ctx, func(ctx context.Context) error {
		devices, err := s.selectDevices(ctx, search)
		if err != nil {
			return err
		}
		parts, err := callEach(ctx, s.batches(&devices), s.Reader.CountSeries)
		list = newSeriesList(&devices, parts)
		return err
	})
	return list, err
}

func newSeriesList(devices *selection, parts []SeriesPart) SeriesList {
	var all SeriesPart
	for _, part := range parts {
		all.Truncated = all.Truncated || part.Truncated
		for name, n := range part.Devices {
			all.Add(name, n)
		}
	}
	counts := []SeriesCount{}
	for name, n := range all.Devices {
		counts = append(counts, SeriesCount{name, n})
	}
	slices.SortFunc(counts, func(a, b SeriesCount) int {
		return cmp.Or(cmp.Compare(b.Devices, a.Devices), cmp.Compare(a.Series, b.Series))
	})
	return SeriesList{
		Devices: len(devices.names), Series: counts[:min(len(counts), MaxSeries)],
		Truncated: all.Truncated || len(counts) > MaxSeries, Gaps: devices.gaps,
	}
}

// Chart computes one series over the devices of a filter. If a shard's devices were found and its
// measurements cannot be read, the query fails.
func (s *Service) Chart(ctx context.Context, q Query) (Chart, error) {
	if len(q.Series) > MaxNameBytes || len(q.Unit) > MaxNameBytes {
		return Chart{}, backend.Refuse(backend.ErrBadRequest, "The name of a series or a unit has at most %d bytes.", MaxNameBytes)
	}
	edges, interval, err := cutRange(&q)
	if err != nil {
		return Chart{}, err
	}
	b := chartBuilder{
		Service: s,
		request: Request{Series: q.Series, WithInstances: q.WithInstances, Unit: q.Unit, Edges: edges},
		chart: Chart{
			Series: q.Series, Interval: strconv.Itoa(interval.Count) + string(interval.Unit),
			Rows: []Row{}, Lines: []Line{}, Outliers: []Outlier{},
		},
	}
	if !q.NoHold {
		b.request.HoldUntil = time.Now().UnixMilli()
	}
	err = withinMaxTime(ctx, func(ctx context.Context) (err error) {
		if b.devices, err = s.selectDevices(ctx, q.Search); err != nil {
			return err
		}
		return b.build(ctx)
	})
	return b.chart, err
}

// chartBuilder is the state of one query for a chart.
type chartBuilder struct {
	*Service
	request Request // without devices
	devices selection
	chart   Chart
}

func (b *chartBuilder) build(ctx context.Context) error {
	b.chart.Devices, b.chart.Gaps = len(b.devices.names), b.devices.gaps
	all, err := b.readAll(ctx)
	if err != nil {
		return err
	}
	band := b.chooseUnit(all.Bands)
	if band == nil {
		return nil
	}
	b.addBand(band)
	var drawn []SensorID
	if len(band.Profiles) > MaxLines {
		drawn = b.addOutliers(band)
	} else {
		for i := range band.Profiles {
			drawn = append(drawn, band.Profiles[i].SensorID)
		}
		slices.SortFunc(drawn, func(x, y SensorID) int {
			return cmp.Or(cmp.Compare(b.devices.names[x.Device], b.devices.names[y.Device]), x.compare(y))
		})
	}
	b.chart.Lines, err = callEach(ctx, drawn, b.readLine)
	return err
}

// readAll reads and merges the parts of all devices. It merges them in a fixed order, so that the
// same values give the same means.
func (b *chartBuilder) readAll(ctx context.Context) (all Part, err error) {
	var mu sync.Mutex // guards all.Read
	parts, err := callEach(ctx, b.batches(&b.devices), func(ctx context.Context, d Devices) (Part, error) {
		r := b.request
		r.Devices = d
		part, err := b.Reader.ReadBands(ctx, r)
		if err != nil {
			return part, err
		}
		mu.Lock()
		defer mu.Unlock()
		return part, all.CountRead(part.Read)
	})
	for i := 0; i < len(parts) && err == nil; i++ {
		err = all.merge(&parts[i], &b.request)
	}
	return all, err
}

// chooseUnit returns the band of the unit that was asked for, or else of the most frequent one. It
// returns nil if there is no such band. The chart counts the sensors of all other units.
func (b *chartBuilder) chooseUnit(bands map[string]*Band) *Band {
	var units []UnitCount
	for _, band := range bands {
		units = append(units, UnitCount{band.Unit, len(band.Profiles)})
	}
	slices.SortFunc(units, func(x, y UnitCount) int {
		return cmp.Or(cmp.Compare(y.Sensors, x.Sensors), cmp.Compare(x.Unit, y.Unit))
	})
	if b.chart.Unit = b.request.Unit; b.chart.Unit == "" && len(units) > 0 {
		b.chart.Unit = units[0].Unit
	}
	symbol := series.UnitSymbol(b.chart.Unit)
	b.chart.OtherUnits = slices.DeleteFunc(units, func(u UnitCount) bool { return series.UnitSymbol(u.Unit) == symbol })
	return bands[symbol]
}

func (b *chartBuilder) addBand(band *Band) {
	c, edges := &b.chart, b.request.Edges
	devices := map[ids.Object]bool{}
	for i := range band.Profiles {
		devices[band.Profiles[i].Device] = true
	}
	c.Contributing, c.Sensors = len(devices), len(band.Profiles)
	for i, cell := range band.Cells {
		if cell.Sensors > 0 {
			c.Rows, c.Values = append(c.Rows, Row{cell.point(edges, i), cell.Sensors, cell.Held}), c.Values+cell.Values
		}
	}
	c.Lowest = &Extreme{b.sensor(band.Lowest.SensorID), band.Lowest.Value, edges.time(band.Lowest.Bucket)}
	c.Highest = &Extreme{b.sensor(band.Highest.SensorID), band.Highest.Value, edges.time(band.Highest.Bucket)}
}

// addOutliers names the outliers, and returns those that get a line.
func (b *chartBuilder) addOutliers(band *Band) (drawn []SensorID) {
	edges := b.request.Edges
	all, compared := findOutliers(band.Profiles, edges.periods())
	b.chart.OutlierCount, b.chart.Compared = len(all), compared
	for i, far := range all[:min(len(all), MaxOutliers)] {
		b.chart.Outliers = append(b.chart.Outliers, Outlier{
			Sensor: b.sensor(far.SensorID), Time: edges.time(edges.periodStart(far.period)), Until: edges.time(edges.periodStart(far.period + 1)),
			Mean: roundMean(far.mean), Median: roundMean(far.median),
		})
		if i < MaxOutlierLines {
			drawn = append(drawn, far.SensorID)
		}
	}
	return drawn
}

// readLine reads one sensor again, as a band of its own.
func (b *chartBuilder) readLine(ctx context.Context, id SensorID) (Line, error) {
	line := Line{Sensor: b.sensor(id), Points: []Point{}}
	part, err := b.Reader.ReadBands(ctx, Request{
		Devices: Devices{b.Shards.OfObject(id.Device), []ids.Object{id.Device}},
		Series:  line.Series, Unit: b.chart.Unit, Edges: b.request.Edges,
	})
	if band := part.Bands[series.UnitSymbol(b.chart.Unit)]; err == nil && band != nil {
		for i, cell := range band.Cells {
			if cell.Values > 0 {
				line.Points = append(line.Points, cell.point(b.request.Edges, i))
			}
		}
	}
	return line, err
}

func (b *chartBuilder) sensor(id SensorID) Sensor {
	return Sensor{Source: id.Device.String(), Name: b.devices.names[id.Device], Series: b.request.Series + id.Instance}
}
