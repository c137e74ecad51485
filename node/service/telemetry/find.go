package telemetry

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// findArgs are the arguments of a call that asks one shard for its part of a list of measurements.
type findArgs struct {
	In       ids.Shard  `json:"shard"`
	Device   ids.Object `json:"device,omitempty"` // 0 selects all devices of the tenant
	Type     string     `json:"type,omitempty"`
	Fragment string     `json:"fragment,omitempty"`
	Series   string     `json:"series,omitempty"`
	From     int64      `json:"from"` // Unix milliseconds
	To       int64      `json:"to"`
	Revert   bool       `json:"revert,omitempty"`
	After    string     `json:"after,omitempty"` // the ID of the last measurement that the caller already has
	Until    string     `json:"until,omitempty"` // the caller needs no measurements that come after this ID
	Limit    int        `json:"limit"`
	Count    bool       `json:"count,omitempty"`  // count all matches, including those before After
	Inline   int        `json:"inline,omitempty"` // for rows above this size, return only the size; 0 returns all rows in full
	Only     []string   `json:"only,omitempty"`   // if set, return only the measurements with these IDs
	Peek     bool       `json:"peek,omitempty"`   // IDs are sufficient, and may include deleted measurements

	Devices *api.DeviceSet `json:"devices,omitempty"` // if set, Device is 0, and only these devices are read
}

// usesIndex reports whether the call can be served from the in-memory indexes.
func (a *findArgs) usesIndex() bool { return a.Device == 0 && a.Devices == nil && !a.Count }

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a findArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

// part is one shard's contribution to a list of measurements.
type part struct {
	Shapes [][]byte `json:"shapes,omitempty"`
	Items  []item   `json:"items,omitempty"`
	Total  int64    `json:"total,omitempty"`
}

// item is one stored measurement in a shard's response to a list request.
type item struct {
	ID    string `json:"id"`
	Shape int    `json:"shape"` // index into part.Shapes
	Row   []byte `json:"row"`
	Size  int    `json:"size,omitempty"` // the size of row and shape, if they are omitted
}

var findMeasurements = owner.New("findMeasurements", owner.Again, (*Service).findMeasurements)

// findMeasurements returns one shard's part of a list of measurements. It uses the keys of a head or keys
// that were read ahead if possible, and otherwise scans a snapshot of the store.
func (s *Service) findMeasurements(ctx context.Context, at owner.Here, a *findArgs) (part, error) {
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return part{}, err
	}
	if a.Device == 0 && len(a.Only) > 0 {
		return s.findWith(ctx, at, a, tenant, (*finder).lookUpOnly)
	}
	if !s.mayMatchAnything(a) {
		return part{}, nil
	}
	if p, complete, err := s.findInHead(ctx, at, a, tenant); complete || err != nil {
		return p, err
	}
	if p, complete, err := s.findAhead(ctx, at, a, tenant); complete || err != nil {
		return p, err
	}
	return s.findWith(ctx, at, a, tenant, (*finder).run)
}

// findWith runs search with a new finder on a snapshot of the store, and returns what the finder has collected.
func (s *Service) findWith(ctx context.Context, at owner.Here, a *findArgs, tenant series.Tenant, search func(*finder) error) (part, error) {
	return onSnapshot(func(s *Service, ctx context.Context, _ owner.Here, a *findArgs) (part, error) {
		f := s.newFinder(ctx, a, tenant)
		err := search(f)
		return f.result(), err
	})(s, ctx, at, a)
}

func (s *Service) newFinder(ctx context.Context, a *findArgs, tenant series.Tenant) *finder {
	f := &finder{
		args: a, only: setOf(a.Only), ctx: ctx, kept: s.kept(), list: ordered[item]{limit: a.Limit, revert: a.Revert},
		all: history.Everyone{State: s.local(), Shard: a.In, Tenant: tenant}, places: map[string]int{}, shapes: map[shapeUse]*kind{},
	}
	f.window = history.Window{From: max(a.From, f.kept.Oldest(Measurements)), To: a.To, Reverse: a.Revert}
	f.after.Key, f.behind = series.ParseID(a.After)
	if f.behind && !a.Count {
		f.window.BeginAt(f.after.Time)
	}
	f.list.worst.Key, f.list.whole = series.ParseID(a.Until)
	f.narrow()
	return f
}

// narrow shrinks the time range of a measurement search once enough results have been collected. Measurements
// outside the new range would sort after the last result, so they need not be read.
func (f *finder) narrow() {
	if f.list.whole && !f.args.Count {
		f.window.EndAt(f.list.worst.Time)
	}
}

func (f *finder) result() part {
	f.part.Items = f.list.items
	return f.part
}

// finder collects one shard's part of a list of measurements.
type finder struct {
	args       *findArgs
	ctx        context.Context
	all        history.Everyone
	window     history.Window // the time range that still has to be scanned
	after      position
	behind     bool // whether after is set
	kept       Kept
	part       part
	places     map[string]int // index of each encoded shape in part.Shapes
	shapeBytes int            // total size of part.Shapes
	only       map[string]bool

	device ids.Object // the device whose shapes are cached in shapes
	shapes map[shapeUse]*kind
	latest *kind // the last entry that was added to shapes; the next device usually has an equal shape
	list   ordered[item]
	seen   int

	isFutile bool // no measurement in the shard can match the filter
}

// shapeUse is the cache key for the shape (type and list of series) of a stored measurement. It consists of
// the shape's number and the measurement's number of values.
type shapeUse struct {
	number uint32
	values int
}

// kind is a cache entry for one shape (type and list of series) of a device's measurements. It records
// whether the shape matches the filter, and the shape's index in the response (part.Shapes).
type kind struct {
	stored []byte
	fits   bool
	place  int // -1 if the shape is not in the part yet
	shape  *series.Shape
}

// run scans the store for matching measurements in list order, until the list is full or, when
// counting, until the end of the time window.
func (f *finder) run() error {
	first, last, found, err := f.all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	from := max(f.window.From, first.Start())
	to := min(f.window.To, last.End())
	if from >= to {
		return nil
	}
	if f.args.Device != 0 {
		return f.scanDevice(from, to)
	}
	first, last = series.BucketOf(from), series.BucketOf(to-1)
	for i := 0; i <= int(last-first) && !f.isFutile && (f.args.Count || !f.list.full()); i++ {
		b := first + series.Bucket(i)
		if f.args.Revert {
			b = last - series.Bucket(i)
		}
		if err := f.bucket(b); err != nil {
			return err
		}
	}
	return nil
}

// scanDevice adds the measurements of the single requested device in the given time range to the result. They are
// stored in time order, so the scan stops when the result is full, unless a total count is needed.
func (f *finder) scanDevice(from, to int64) error {
	p := history.Place{State: f.all.State, Shard: f.all.Shard, Tenant: f.all.Tenant, Device: f.args.Device}
	for point, err := range p.Points(from, to, f.args.Revert, nil) {
		if err == nil {
			err = f.add(p.Device, point)
		}
		if err != nil {
			return err
		}
		if f.list.full() && !f.args.Count {
			break
		}
	}
	return nil
}

// bucket adds the matching measurements of all devices in one time bucket to the list.
func (f *finder) bucket(b series.Bucket) error {
	var failed error
	err := f.pointsIn(b, &f.window, func(device ids.Object, p *series.Point) bool {
		failed = f.add(device, p)
		if failed == nil {
			failed = f.stopIfNothingCanMatch()
		}
		f.narrow()
		return failed == nil && !f.isFutile
	})
	f.list.end()
	return cmp.Or(err, failed)
}

// pointsIn visits the measurements of the requested devices in one time bucket, device by device. The function visit may
// narrow the window.
func (f *finder) pointsIn(b series.Bucket, w *history.Window, visit func(ids.Object, *series.Point) bool) error {
	if f.args.Devices == nil {
		return f.all.PointsIn(b, w, nil, visit)
	}
	cursor, done := wire.Cursor(f.all.State, f.all.Shard)
	defer done()
	for _, device := range f.args.Devices.IDs {
		from := max(w.From, b.Start())
		to := min(w.To, b.End())
		if from >= to || f.ctx.Err() != nil {
			break
		}
		p := history.Place{State: cursor, Shard: f.all.Shard, Tenant: f.all.Tenant, Device: device}
		for point, err := range p.Points(from, to, w.Reverse, nil) {
			if err != nil {
				return err
			}
			if point.Time < w.From || point.Time >= w.To {
				break
			}
			if !visit(device, point) {
				return nil
			}
		}
	}
	return f.ctx.Err()
}

// add counts a measurement if it matches the filter and has not expired, and adds the measurement to
// the list if it may belong on the page.
func (f *finder) add(device ids.Object, p *series.Point) error {
	f.seen++
	if f.seen%1024 == 0 && f.ctx.Err() != nil {
		return f.ctx.Err()
	}
	key := position{Key: series.Key{Device: device, Time: p.Time, N: p.N}}
	unwanted := f.isKnown(key) || f.args.Device != 0 && f.list.full() || f.list.beyond(key)
	if unwanted && !f.args.Count {
		return nil
	}
	k, err := f.kind(device, p)
	if err != nil || !k.fits || p.Time < f.kept.measurementCutoff(device, k.shape, p.Other) {
		return err
	}
	f.part.Total++
	if unwanted || f.only != nil && !f.only[key.ID()] {
		return nil
	}
	row := p.Row
	// The shape is sent separately.
	row.Shape = 1
	row.Inline = nil
	stored := row.Append(nil)
	if f.args.Inline > 0 && (len(stored) > f.args.Inline || k.place < 0 && f.shapeBytes+len(k.stored) > inlineBytes/4) {
		f.list.add(key, item{ID: key.ID(), Size: len(stored) + len(k.stored)})
		return nil
	}
	if k.place < 0 {
		place, known := f.places[string(k.stored)]
		if !known {
			place = len(f.part.Shapes)
			f.places[string(k.stored)] = place
			f.part.Shapes = append(f.part.Shapes, k.stored)
			f.shapeBytes += len(k.stored)
		}
		k.place = place
	}
	f.list.add(key, item{ID: key.ID(), Shape: k.place, Row: stored})
	return nil
}

// isKnown reports whether a position belongs to an earlier page, which the caller has already received.
func (f *finder) isKnown(at position) bool {
	return f.behind && compare(at, f.after, f.args.Revert) <= 0
}

// kind returns the shape (type and list of series) of a measurement, together with whether that shape matches
// the filter.
func (f *finder) kind(device ids.Object, p *series.Point) (*kind, error) {
	if p.Shape == 0 {
		shape, err := series.ParseShape(p.Inline)
		if err != nil {
			return &kind{}, nil // one damaged row must not make the whole list fail
		}
		return f.judge(&shape, slices.Clone(p.Inline)), nil
	}
	if f.device != device {
		f.device = device
		clear(f.shapes)
	}
	use := shapeUse{p.Shape, len(p.Values)}
	if k := f.shapes[use]; k != nil {
		return k, nil
	}
	place := history.Place{State: f.all.State, Shard: f.all.Shard, Tenant: f.all.Tenant, Device: device}
	shape, err := place.ShapeOf(&p.Row)
	if err != nil || shape == nil {
		return &kind{}, err
	}
	if f.latest == nil || !f.latest.shape.Equal(shape) {
		f.latest = f.judge(shape, shape.Append(nil))
	}
	f.shapes[use] = f.latest
	return f.latest, nil
}

func (f *finder) judge(s *series.Shape, stored []byte) *kind {
	return &kind{stored, f.args.matchesShape(s), -1, s}
}
