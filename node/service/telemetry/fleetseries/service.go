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
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/scope"
)

// Finder searches the devices of one tenant; see api.Search.
type Finder interface {
	Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error)
}

// Reader reads a tenant's measurements from the leaders of the shards that store them. Its methods are
// called concurrently.
type Reader interface {
	ReadBands(ctx context.Context, r Request) (Part, error)
	CountSeries(ctx context.Context, d Devices) (SeriesPart, error)
}

// Service computes charts and series lists over many devices of one tenant. It can run on any node.
type Service struct {
	Finder Finder
	Reader Reader
	Shards ids.Shards
}

// Narrow returns a *Service that reads only the devices in the scope. It implements scope.Narrower.
func (s *Service) Narrow(to *scope.Scope) (any, error) {
	finder, err := scope.Narrow(to, s.Finder)
	return &Service{Finder: finder, Reader: s.Reader, Shards: s.Shards}, err
}

// callsAtOnce is the maximum number of concurrent calls that one query makes to shard leaders.
const callsAtOnce = 4

var errTooSlow = api.Refuse(api.ErrUnprocessable, "Reading these measurements exceeded the time limit of %d s. Choose a shorter time range or fewer devices.", MaxTime/time.Second)

// withinMaxTime runs query with a deadline of MaxTime, and returns errTooSlow if the deadline expires.
func withinMaxTime(ctx context.Context, query func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, MaxTime, errTooSlow)
	defer cancel()
	err := query(ctx)
	if errors.Is(context.Cause(ctx), errTooSlow) { // even if err is nil, because a search that timed out has gaps
		return errTooSlow
	}
	return err
}

// selection holds the IDs and names of the devices that match a search filter. The field gaps says whether,
// and why, the search may have missed devices.
type selection struct {
	names map[ids.Object]string
	gaps  api.Gaps
}

// selectDevices returns all devices that match the search. It returns an error if the search has an
// unknown term or matches more than MaxDevices devices.
func (s *Service) selectDevices(ctx context.Context, parsed search.Search) (selection, error) {
	all := selection{names: map[ids.Object]string{}}
	if len(parsed.Unknown) > 0 {
		return all, api.Refuse(api.ErrBadRequest, "The search filter is not valid. %s", parsed.Unknown[0].Text)
	}
	parsed = search.Search{Words: parsed.Words, Order: search.New, NamesOnly: true} // in this order, no device moves between pages
	for page := (api.Page{Size: platform.MaxPageSize}); ; {
		found, err := s.Finder.Find(ctx, parsed, page)
		if err != nil {
			return all, err
		}
		if found.Count.Total > MaxDevices {
			return all, api.Refuse(api.ErrUnprocessable, "The search filter matches %d devices, but at most %d can be read at once. Narrow the filter, for example with group: or type:.", found.Count.Total, MaxDevices)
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
		page.Cursor = found.Cursor
		if page.Cursor == "" {
			return all, nil
		}
	}
}

// batches groups the selected devices by shard into batches of at most devicesPerCall, one for each
// call to a shard's leader.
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

// callEach invokes call for each item, with at most callsAtOnce running concurrently, and returns the
// results in the order of items. The first error cancels the remaining calls.
func callEach[A, R any](ctx context.Context, items []A, call func(context.Context, A) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(callsAtOnce)
	for i := range items {
		group.Go(func() (err error) {
			err = ctx.Err()
			if err == nil {
				results[i], err = call(ctx, items[i])
			}
			return err
		})
	}
	return results, group.Wait()
}

// Series lists the measurement series that the devices matching the search have reported. The series
// with the most devices comes first.
func (s *Service) Series(ctx context.Context, search search.Search) (list SeriesList, err error) {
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

// newSeriesList merges the partial series counts into a list of the MaxSeries most frequent series.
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

// Chart aggregates one measurement series over the devices that match the query's search. If devices
// were found in a shard but their measurements cannot be read, the whole query fails.
func (s *Service) Chart(ctx context.Context, q Query) (Chart, error) {
	if len(q.Series) > MaxNameBytes || len(q.Unit) > MaxNameBytes {
		return Chart{}, api.Refuse(api.ErrBadRequest, "The name of a series or unit must not be longer than %d bytes.", MaxNameBytes)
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

// chartBuilder holds the state of one Chart query while it is computed.
type chartBuilder struct {
	*Service
	request Request // the template for all calls, without devices
	devices selection
	chart   Chart
}

// build reads the measurements of the selected devices and fills in the chart: the minimum, mean and maximum
// per time bucket, the outliers and the lines of individual sensors.
func (b *chartBuilder) build(ctx context.Context) error {
	b.chart.Devices = len(b.devices.names)
	b.chart.Gaps = b.devices.gaps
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

// readAll reads the partial results for all selected devices and merges them. It merges them in a fixed
// order, so that the same values always yield exactly the same means.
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
	if err != nil {
		return all, err
	}
	for i := range parts {
		err = all.merge(&parts[i], &b.request)
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// chooseUnit picks the unit that the chart shows, and returns the aggregated values (Band) for that unit, or
// nil if there are none. It picks the requested unit or, if none was requested, the unit with the most
// sensors. It also records in the chart how many sensors use each of the other units.
func (b *chartBuilder) chooseUnit(bands map[string]*Band) *Band {
	var units []UnitCount
	for _, band := range bands {
		units = append(units, UnitCount{band.Unit, len(band.Profiles)})
	}
	slices.SortFunc(units, func(x, y UnitCount) int {
		return cmp.Or(cmp.Compare(y.Sensors, x.Sensors), cmp.Compare(x.Unit, y.Unit))
	})
	b.chart.Unit = b.request.Unit
	if b.chart.Unit == "" && len(units) > 0 {
		b.chart.Unit = units[0].Unit
	}
	symbol := series.UnitSymbol(b.chart.Unit)
	b.chart.OtherUnits = slices.DeleteFunc(units, func(u UnitCount) bool { return series.UnitSymbol(u.Unit) == symbol })
	return bands[symbol]
}

// addBand fills in the chart's rows, counts and extreme values from band, which aggregates all sensors with
// the chart's unit.
func (b *chartBuilder) addBand(band *Band) {
	c := &b.chart
	edges := b.request.Edges
	devices := map[ids.Object]bool{}
	for i := range band.Profiles {
		devices[band.Profiles[i].Device] = true
	}
	c.Contributing = len(devices)
	c.Sensors = len(band.Profiles)
	for i, cell := range band.Cells {
		if cell.Sensors > 0 {
			c.Rows = append(c.Rows, Row{cell.point(edges, i), cell.Sensors, cell.Held})
			c.Values += cell.Values
		}
	}
	c.Lowest = &Extreme{b.sensor(band.Lowest.SensorID), band.Lowest.Value, edges.time(band.Lowest.Bucket)}
	c.Highest = &Extreme{b.sensor(band.Highest.SensorID), band.Highest.Value, edges.time(band.Highest.Bucket)}
}

// addOutliers finds the outliers among the sensors in band and adds them to the chart. It returns the
// outliers that should also be drawn as individual lines.
func (b *chartBuilder) addOutliers(band *Band) (drawn []SensorID) {
	edges := b.request.Edges
	all, compared := findOutliers(band.Profiles, edges.periods())
	b.chart.OutlierCount = len(all)
	b.chart.Compared = compared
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

// readLine returns the chart line of a single sensor. The aggregated result has no values per sensor and
// bucket, so readLine reads that sensor's measurements again.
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
