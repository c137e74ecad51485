package telemetry

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/internal/devicedata/newest"
	"dormouse/node/owner"
)

// findArgs ask a shard for its part of a list of measurements.
type findArgs struct {
	In       ids.Shard  `json:"shard"`
	Device   ids.Object `json:"device,omitempty"` // 0: all of the tenant
	Type     string     `json:"type,omitempty"`
	Fragment string     `json:"fragment,omitempty"`
	Series   string     `json:"series,omitempty"`
	From     int64      `json:"from"` // Unix ms
	To       int64      `json:"to"`
	Revert   bool       `json:"revert,omitempty"`
	After    string     `json:"after,omitempty"` // the ID of the last one that is known
	Until    string     `json:"until,omitempty"` // an ID behind which the caller needs none
	Limit    int        `json:"limit"`
	Count    bool       `json:"count,omitempty"`  // all that match, also those before After
	Inline   int        `json:"inline,omitempty"` // larger rows come as their size alone; 0: all come whole
	Only     []string   `json:"only,omitempty"`   // IDs
	Peek     bool       `json:"peek,omitempty"`   // IDs alone will do, also of measurements that are gone
}

// usesIndex reports that the index of the newest measurements may serve the call.
func (a *findArgs) usesIndex() bool { return a.Revert && a.Device == 0 && !a.Count }

// Shard implements owner.Args.
func (a findArgs) Shard(*endpoint.Env) ids.Shard { return a.In }

// part is what a shard has of a list.
type part struct {
	Shapes [][]byte `json:"shapes,omitempty"`
	Items  []item   `json:"items,omitempty"`
	Total  int64    `json:"total,omitempty"`
}

// item is a stored measurement.
type item struct {
	ID    string `json:"id"`
	Shape int    `json:"shape"` // its place in part.Shapes
	Row   []byte `json:"row"`
	Size  int    `json:"size,omitempty"` // of row and shape, where those are left out
}

var findMeasurements = owner.New("findMeasurements", owner.Again, (*Service).findMeasurements)

func (s *Service) findMeasurements(ctx context.Context, at owner.Here, a *findArgs) (part, error) {
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return part{}, err
	}
	var recent *newest.Keys // read before the snapshot, so that a key which the snapshot lacks was deleted
	if s.newest != nil && a.usesIndex() {
		if recent, err = s.newest.Keys(ctx, a.In, tenant); err != nil {
			return part{}, err
		}
	}
	if recent != nil && a.Peek {
		return s.newFinder(ctx, a, tenant).peek(recent), nil
	}
	return onSnapshot(func(s *Service, ctx context.Context, _ owner.Here, a *findArgs) (part, error) {
		if recent != nil {
			f := s.newFinder(ctx, a, tenant)
			if complete, err := f.lookUp(recent); complete || err != nil {
				return f.result(), err
			}
		}
		f := s.newFinder(ctx, a, tenant)
		err := f.run()
		return f.result(), err
	})(s, ctx, at, a)
}

func (s *Service) newFinder(ctx context.Context, a *findArgs, tenant series.Tenant) *finder {
	f := &finder{
		args: a, only: setOf(a.Only), ctx: ctx, kept: s.kept(), list: ordered[item]{limit: a.Limit, revert: a.Revert},
		all: history.Everyone{State: s.local(), Shard: a.In, Tenant: tenant}, places: map[string]int{}, shapes: map[shapeUse]*kind{},
	}
	f.window = history.Window{From: max(a.From, f.kept.Oldest(Measurements)), To: a.To, Reverse: a.Revert}
	if f.after.Key, f.behind = series.ParseID(a.After); f.behind && !a.Count {
		f.window.BeginAt(f.after.Time)
	}
	f.list.worst.Key, f.list.whole = series.ParseID(a.Until)
	f.narrow()
	return f
}

// narrow takes the times out of the window for which the list has no room any more.
func (f *finder) narrow() {
	if f.list.whole && !f.args.Count {
		f.window.EndAt(f.list.worst.Time)
	}
}

func (f *finder) result() part {
	f.part.Items = f.list.items
	return f.part
}

// finder makes a part of a list.
type finder struct {
	args       *findArgs
	ctx        context.Context
	all        history.Everyone
	window     history.Window // the times that are still of interest
	after      position
	behind     bool // after counts
	kept       Kept
	part       part
	places     map[string]int // of shapes in the part
	shapeBytes int            // of those
	only       map[string]bool

	device ids.Object // whose shapes they are
	shapes map[shapeUse]*kind
	list   ordered[item]
	seen   int
}

// shapeUse is what a row says of its shape.
type shapeUse struct {
	number uint32
	values int
}

// kind is a shape of a device and where it stands in the part.
type kind struct {
	stored []byte
	fits   bool
	place  int // -1: nowhere yet
	shape  *series.Shape
}

func (f *finder) run() error {
	first, last, found, err := f.all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	from, to := max(f.window.From, first.Start()), min(f.window.To, last.End())
	if from >= to {
		return nil
	}
	if f.args.Device != 0 {
		return f.one(from, to)
	}
	first, last = series.BucketOf(from), series.BucketOf(to-1)
	for i := 0; i <= int(last-first) && (f.args.Count || !f.list.full()); i++ {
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

// one reads the measurements of the device, which are in order.
func (f *finder) one(from, to int64) error {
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

// bucket reads those of all devices in a bucket.
func (f *finder) bucket(b series.Bucket) error {
	var failed error
	err := f.all.PointsIn(b, &f.window, nil, func(device ids.Object, p *series.Point) bool {
		failed = f.add(device, p)
		f.narrow()
		return failed == nil
	})
	f.list.end()
	return cmp.Or(err, failed)
}

// add takes a measurement that the filter passes.
func (f *finder) add(device ids.Object, p *series.Point) error {
	if f.seen++; f.seen%1024 == 0 && f.ctx.Err() != nil {
		return f.ctx.Err()
	}
	key := position{Key: series.Key{Device: device, Time: p.Time, N: p.N}}
	unwanted := f.isKnown(key) || f.args.Device != 0 && f.list.full() || f.list.beyond(key)
	if unwanted && !f.args.Count {
		return nil
	}
	k, err := f.kind(device, p)
	if err != nil || !k.fits || p.Time < f.kept.measured(device, k.shape, p.Other) {
		return err
	}
	f.part.Total++
	if unwanted || f.only != nil && !f.only[key.ID()] {
		return nil
	}
	row := p.Row
	row.Shape, row.Inline = 1, nil // it is told beside it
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
			f.part.Shapes, f.shapeBytes = append(f.part.Shapes, k.stored), f.shapeBytes+len(k.stored)
		}
		k.place = place
	}
	f.list.add(key, item{ID: key.ID(), Shape: k.place, Row: stored})
	return nil
}

// isKnown reports that a position lies on an earlier page.
func (f *finder) isKnown(at position) bool {
	return f.behind && compare(at, f.after, f.args.Revert) <= 0
}

// kind is the shape of a row, and whether the filter wants it.
func (f *finder) kind(device ids.Object, p *series.Point) (*kind, error) {
	if p.Shape == 0 {
		shape, err := series.ParseShape(p.Inline)
		if err != nil {
			return &kind{}, nil // one damaged row does not fail the list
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
	f.shapes[use] = f.judge(shape, shape.Append(nil))
	return f.shapes[use], nil
}

func (f *finder) judge(s *series.Shape, stored []byte) *kind {
	fits := (f.args.Type == "" || f.args.Type == s.Type) && hasSeries(s, f.args.Fragment, f.args.Series)
	return &kind{stored, fits, -1, s}
}
