package telemetry

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/core/owner"
	"dormouse/node/service/telemetry/fleetseries"
)

var (
	readBands   = owner.New("readBands", owner.Again, onSnapshot((*Service).readBands))
	countSeries = owner.New("countSeries", owner.Again, onSnapshot((*Service).countSeries))
)

// bandReaders is a semaphore that limits the number of concurrent reads for multi-device charts and consumption queries
// in this process, so that they leave processor time for the devices.
var bandReaders = make(chan struct{}, max(2, runtime.GOMAXPROCS(0)/2))

// awaitTurnToRead takes a place in bandReaders. Unless it fails, the caller must call done when it has finished reading.
func awaitTurnToRead(ctx context.Context) (done func(), err error) {
	select {
	case bandReaders <- struct{}{}:
		return func() { <-bandReaders }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// maxRecalled limits how many of a device's earlier measurements are searched to find the last values before
// a chart's time range.
const maxRecalled = 2000

// ReadBands reads a measurement series of many devices in one shard, aggregated into time buckets. It
// implements fleetseries.Reader.
func (s *Service) ReadBands(ctx context.Context, r fleetseries.Request) (fleetseries.Part, error) {
	return readBands.Call(ctx, s, r)
}

// CountSeries counts, for each measurement series, how many of the given devices in one shard have that
// series. It implements fleetseries.Reader.
func (s *Service) CountSeries(ctx context.Context, d fleetseries.Devices) (fleetseries.SeriesPart, error) {
	return countSeries.Call(ctx, s, d)
}

// countSeries counts, for each measurement series, how many of the given devices in one shard have that
// series.
func (s *Service) countSeries(ctx context.Context, _ owner.Here, d *fleetseries.Devices) (part fleetseries.SeriesPart, err error) {
	tenant, found, err := history.TenantOf(s.local(), d.In, s.tenant)
	if err != nil || !found {
		return part, err
	}
	shared, err := s.isShared(d.In)
	if err != nil {
		return part, err
	}
	for _, id := range d.IDs {
		_, shapes, err := loadShapes(ctx, &history.Place{State: s.local(), Shard: d.In, Tenant: tenant, Device: id}, shared)
		if err != nil {
			return part, err
		}
		counted := map[string]bool{}
		for i := range shapes {
			for _, one := range shapes[i].Series {
				if name := one.Fragment + "." + one.Name; !counted[name] {
					counted[name] = true
					part.Add(name, 1)
				}
			}
		}
	}
	return part, nil
}

// isShared reports whether a shard has ever stored data of more than one tenant. Only in such a shard can a
// device's measurements refer to a shape (the stored description of a measurement's type and series) that
// belongs to another tenant.
func (s *Service) isShared(shard ids.Shard) (bool, error) {
	tenants, err := (&history.Keeper{State: s.local(), Shard: shard}).Tenants()
	return len(tenants) > 1, err
}

// loadShapes returns the shapes of a device's measurements, both as a lookup table and as a list. A shape is
// the stored description of a measurement's type and series. If the argument shared is true, the list also
// includes the shapes that the device's measurements use but that are stored under another tenant.
func loadShapes(ctx context.Context, p *history.Place, shared bool) (*history.ShapeTable, []series.Shape, error) {
	table, err := p.ShapeTable()
	err = cmp.Or(err, ctx.Err())
	if err != nil || !shared {
		return table, table.Own, err
	}
	all, err := table.All()
	return table, all, err
}

// readBands reads the requested series of the given devices in one shard, and aggregates the values
// into the request's time buckets.
func (s *Service) readBands(ctx context.Context, _ owner.Here, r *fleetseries.Request) (part fleetseries.Part, err error) {
	if r.Edges.Buckets() < 1 || r.Edges.Buckets() > fleetseries.MaxBuckets || !slices.IsSorted(r.Edges) {
		return part, owner.RequestError("the time intervals in the request are missing, too many, or not in ascending order")
	}
	done, err := awaitTurnToRead(ctx)
	if err != nil {
		return part, err
	}
	defer done()
	stored, err := s.measurementsIn(ctx, &r.Devices, r.Edges.From()-fleetseries.Lookback, r.Edges.To())
	if err != nil {
		return part, err
	}
	defer stored.close()
	for i := 0; i < len(r.IDs) && !stored.isEmpty(); i++ {
		device := bandReader{shardMeasurements: stored, request: r, part: &part, place: stored.placeOf(r.IDs[i])}
		if err := device.readDevice(); err != nil {
			return fleetseries.Part{}, err
		}
	}
	return part, nil
}

// bandReader reads the measurements of one device for a multi-device chart, and adds their values to the
// shard's result, a fleetseries.Part.
type bandReader struct {
	shardMeasurements
	request *fleetseries.Request
	part    *fleetseries.Part
	place   history.Place

	shapes  *history.ShapeTable
	columns [][]trackedColumn // the requested columns of each shape in shapes.Own
	tracks  []*fleetseries.Track
	index   map[[2]string]*fleetseries.Track // keyed by instance and unit
}

// trackedColumn maps an index in a measurement's values to the fleetseries.Track that accumulates the values
// of the same sensor for a chart.
type trackedColumn struct {
	at    int
	track *fleetseries.Track
}

func (b *bandReader) readDevice() error {
	table, shapes, err := loadShapes(b.ctx, &b.place, b.shared)
	if err != nil {
		return err
	}
	b.shapes = table
	b.index = map[[2]string]*fleetseries.Track{}
	for i := range shapes {
		b.columns = append(b.columns, b.columnsOf(&shapes[i]))
	}
	if len(b.tracks) == 0 && len(table.Own) < history.MaxShapes { // with MaxShapes shapes, further shapes may be stored inside the rows
		return nil
	}
	if err := b.readRange(); err != nil {
		return err
	}
	for _, track := range b.tracks {
		if err := track.Close(); err != nil {
			return err
		}
	}
	return nil
}

// columnsOf returns the value columns that the chart requests from measurements of the given shape (their
// type and list of series). For each sensor that it sees for the first time, it creates a fleetseries.Track
// to accumulate the values.
func (b *bandReader) columnsOf(shape *series.Shape) (columns []trackedColumn) {
	for at, one := range shape.Series {
		instance, wanted := b.request.Match(one)
		if !wanted {
			continue
		}
		if one.Unit == fleetseries.NoUnit {
			one.Unit = ""
		}
		key := [2]string{instance, one.Unit}
		if b.index[key] == nil {
			b.index[key] = fleetseries.NewTrack(b.request, b.part, fleetseries.SensorID{Device: b.place.Device, Instance: instance}, one.Unit)
			b.tracks = append(b.tracks, b.index[key])
		}
		columns = append(columns, trackedColumn{at, b.index[key]})
	}
	return columns
}

// columnsOfLayouts appends the requested columns for each layout of some readings to dst.
func (b *bandReader) columnsOfLayouts(dst [][]trackedColumn, some *readings) [][]trackedColumn {
	for _, shape := range some.Shapes {
		var columns []trackedColumn
		if shape != nil {
			columns = b.columnsOf(shape)
		}
		dst = append(dst, columns)
	}
	return dst
}

// wantedColumns returns the columns of a measurement that match the request. It returns no columns for
// a measurement that has expired under the retention rules.
func (b *bandReader) wantedColumns(p *series.Point) (columns []trackedColumn, err error) {
	shape, err := b.shapes.Of(&p.Row)
	switch {
	case err != nil || shape == nil || len(shape.Series) != len(p.Values):
		return nil, err
	case b.shapes.IsOwn(&p.Row):
		columns = b.columns[p.Shape-1]
	default:
		columns = b.columnsOf(shape)
	}
	if len(columns) > 0 && p.Time < b.kept.measurementCutoff(b.place.Device, shape, p.Other) {
		return nil, nil
	}
	return columns, nil
}

// earlierValue is a sensor's value from shortly before the requested time range.
type earlierValue struct {
	track *fleetseries.Track
	at    int64
	value series.Number
}

// recall finds each sensor's last values before a chart's time range, so that the chart can carry them
// forward into the range. It first uses the argument recent, which holds the values already read between the
// time start and the beginning of the range. It searches older measurements only if a sensor still lacks
// values.
func (b *bandReader) recall(recent []earlierValue, start int64) error {
	for _, v := range slices.Backward(recent) {
		v.track.Recall(v.at, v.value)
	}
	allRecalled := func() bool {
		return len(b.tracks) > 0 && !slices.ContainsFunc(b.tracks, func(t *fleetseries.Track) bool { return !t.Recalled() })
	}
	if allRecalled() {
		return nil
	}
	read := int64(0)
	for p, err := range b.place.Points(max(b.request.Edges.From()-fleetseries.Lookback, b.from), min(start, b.to), true, nil) {
		if err != nil {
			return err
		}
		columns, err := b.wantedColumns(p)
		if err != nil {
			return err
		}
		for _, c := range columns {
			c.track.Recall(p.Time, p.Values[c.at])
		}
		read++
		if allRecalled() || read == maxRecalled {
			break
		}
	}
	return b.part.CountRead(read)
}

// readRange reads the device's measurements in a chart's time range, and accumulates the values per sensor.
// If the chart also needs the last values before the range, reading starts slightly earlier. That is cheap,
// because those values are usually in a stored chunk that has to be parsed anyway.
func (b *bandReader) readRange() error {
	from := b.request.Edges.From()
	to := b.request.Edges.To()
	recalled := b.request.HoldUntil == 0
	start := from
	if !recalled {
		start -= min(time.Hour.Milliseconds(), (to-from)/24)
	}
	var recent []earlierValue
	var columns [][]trackedColumn // for each layout
	for some, err := range b.between(b.place.Device, start, to) {
		if err == nil {
			err = b.part.CountRead(int64(len(some.Entries)))
		}
		if err != nil {
			return err
		}
		columns = b.columnsOfLayouts(columns[:0], some)
		for i := range some.Entries {
			e := &some.Entries[i]
			if !recalled && e.Time >= from {
				recalled = true
				if err := b.recall(recent, start); err != nil {
					return err
				}
			}
			values := some.Values[e.First:]
			for _, c := range columns[e.Layout] {
				if !recalled {
					recent = append(recent, earlierValue{c.track, e.Time, values[c.at]})
				} else if err := c.track.Add(e.Time, values[c.at]); err != nil {
					return err
				}
			}
		}
	}
	if !recalled {
		return b.recall(recent, start)
	}
	return nil
}
