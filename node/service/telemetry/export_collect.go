package telemetry

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// blockArgs are the arguments of a call that asks one shard for the next block of an export. Of findArgs, the filter
// and the position apply.
type blockArgs struct {
	findArgs
	Bytes int `json:"bytes"` // the approximate size of the block, which has at least one measurement if any match
	// Span is the estimated number of milliseconds whose measurements fill a block, or 0 if that is unknown. It saves
	// collecting measurements that would be dropped again.
	Span int64 `json:"span,omitempty"`
}

var readBlock = owner.New("readBlock", owner.Again, onSnapshot((*Service).readBlock))

// readBlock returns the first measurements that the arguments select. The store orders them by device, so it visits all
// devices of one time bucket, and sorts what it finds.
func (s *Service) readBlock(ctx context.Context, _ owner.Here, a *blockArgs) (block, error) {
	tenant, found, err := history.TenantOf(s.local(), a.In, s.tenant)
	if err != nil || !found {
		return block{}, err
	}
	c := collector{finder: s.newFinder(ctx, &a.findArgs, tenant), budget: min(max(a.Bytes, 1), maxBlockBytes), kinds: map[string]*kind{}}
	c.collectorMemory = collectorMemories.Get().(*collectorMemory)
	defer c.release()
	cursor, done := wire.Cursor(s.local(), a.In)
	defer done()
	c.all.State = cursor
	first, last, found, err := c.all.Span(wire.ClassMeasurement, wire.ClassChunk)
	wanted := c.window
	wanted.From = max(wanted.From, first.Start())
	wanted.To = min(wanted.To, last.End())
	if err != nil || !found || wanted.From >= wanted.To {
		return block{}, err
	}
	if a.Device != 0 {
		err = c.scanOne(wanted)
	} else {
		err = c.scanAll(wanted, a.Span)
	}
	if err != nil {
		return block{}, err
	}
	for ; ; c.budget /= 2 {
		c.cut()
		b := c.encodeBlock()
		b.Rest = c.rest(*a, wanted)
		nameBytes, err := s.addNames(&b, cursor)
		if err != nil || nameBytes <= maxBlockBytes || len(c.items) == 1 {
			return b, err
		}
	}
}

// addNames adds the names of a block's devices, and returns their total length.
func (s *Service) addNames(b *block, state wire.Reader) (bytes int, err error) {
	sources := s.sourcesIn(state)
	b.Names = make([]string, len(b.Devices))
	b.Endpoints = make([]string, len(b.Devices))
	for i := 0; i < len(b.Devices) && err == nil; i++ {
		b.Names[i], b.Endpoints[i], err = namesOf(sources, s.tenant, b.Devices[i])
		bytes += len(b.Names[i]) + len(b.Endpoints[i])
	}
	return bytes, err
}

// collector gathers the measurements of a block in any order, and keeps the first of them in list order.
type collector struct {
	*finder
	budget  int            // the size of the block
	scanned history.Window // the times that the scan covers; it is narrowed when measurements are dropped

	*collectorMemory
	kinds map[string]*kind // the distinct shapes of items, by their encoding
	size  int              // of a block with items

	isCut bool       // measurements have been dropped
	last  series.Key // if isCut, the last measurement that can be in the block

	found, shared *kind // the latest result of finder.kind, and its equal in kinds
	recent        verdict
}

// collectorMemory has the slices of a collector, which the next block uses again.
type collectorMemory struct {
	items   []collected
	rows    []byte       // the encoded rows of items
	visited []ids.Object // the device of each run of measurements that the scan has collected
	spare   []collected  // for sorting
}

var collectorMemories = sync.Pool{New: func() any { return new(collectorMemory) }}

func (m *collectorMemory) release() {
	m.items = m.items[:0]
	m.rows = m.rows[:0]
	m.visited = m.visited[:0]
	collectorMemories.Put(m)
}

// verdict is what the filter and the retention rules say about the measurements that one device has with one shape.
type verdict struct {
	device ids.Object
	use    shapeUse
	kind   *kind // nil before the first verdict
	cutoff int64
}

// collected is a measurement whose row is collector.rows[from:to].
type collected struct {
	key      series.Key
	kind     *kind
	from, to uint32
	visit    uint32 // the index of the device in collector.visited
}

// scanOne collects the measurements of the requested device, which are stored in order.
func (c *collector) scanOne(wanted history.Window) error {
	c.scanned = wanted
	p := history.Place{State: c.all.State, Shard: c.all.Shard, Tenant: c.all.Tenant, Device: c.args.Device}
	for point, err := range p.Points(wanted.From, wanted.To, wanted.Reverse, nil) {
		if err == nil {
			err = c.collect(p.Device, point)
		}
		if err != nil {
			return err
		}
		if c.size > c.budget {
			c.endAt(c.items[len(c.items)-1].key)
			break
		}
	}
	return nil
}

// scanAll collects the measurements of all devices from the beginning of the wanted times, up to the end of the span or
// of the first time bucket that has any.
func (c *collector) scanAll(wanted history.Window, span int64) (err error) {
	for err == nil && c.seen == 0 && wanted.From < wanted.To {
		err = c.scanBucket(wanted, cmp.Or(max(span, 0), maxSpan))
		span = 0
		if wanted.Reverse {
			wanted.To = c.scanned.From
		} else {
			wanted.From = c.scanned.To
		}
	}
	return err
}

// scanBucket collects the measurements of all devices in the first span of the wanted times, within one time bucket.
func (c *collector) scanBucket(w history.Window, span int64) error {
	bucket := series.BucketOf(w.From)
	if w.Reverse {
		bucket = series.BucketOf(w.To - 1)
		w.From = max(w.From, w.To-span, bucket.Start())
	} else {
		w.To = min(w.To, w.From+span, bucket.End())
	}
	// The devices are visited in ascending order for either order of the list, so that their shapes can be read ahead.
	c.scanned = history.Window{From: w.From, To: w.To}
	var failed error
	err := c.pointsIn(bucket, &c.scanned, func(device ids.Object, p *series.Point) bool {
		failed = c.collect(device, p)
		if c.size > 2*c.budget {
			c.cut()
		}
		return failed == nil
	})
	return cmp.Or(err, failed, c.ctx.Err())
}

// collect adds a measurement if it matches the filter, has not expired, and may belong into the block.
func (c *collector) collect(device ids.Object, p *series.Point) error {
	c.seen++
	if c.seen%measurementsPerStep == 0 {
		runtime.Gosched() // a scan must not pause, but a device need not wait for the end of the time slice
		if c.ctx.Err() != nil {
			return c.ctx.Err()
		}
	}
	key := series.Key{Device: device, Time: p.Time, N: p.N}
	if c.isKnown(position{Key: key}) || c.isCut && compareKeys(key, c.last, c.args.Revert) > 0 {
		return nil
	}
	k, cutoff, err := c.judgePoint(device, p)
	if err != nil || !k.fits || p.Time < cutoff {
		return err
	}
	if len(c.visited) == 0 || c.visited[len(c.visited)-1] != device {
		c.visited = append(c.visited, device)
	}
	row := p.Row
	row.Shape = 1 // the shape is sent separately
	row.Inline = nil
	from := len(c.rows)
	c.rows = row.Append(c.rows)
	c.keep(key, k, from, uint32(len(c.visited)-1))
	return nil
}

// judgePoint returns the kind of a measurement and, if that fits the filter, the time before which it has expired.
// Consecutive measurements mostly have the same results.
func (c *collector) judgePoint(device ids.Object, p *series.Point) (k *kind, cutoff int64, err error) {
	use := shapeUse{p.Shape, len(p.Values)}
	isOrdinary := p.Shape != 0 && p.Other == nil
	if isOrdinary && c.recent.kind != nil && c.recent.device == device && c.recent.use == use {
		return c.recent.kind, c.recent.cutoff, nil
	}
	k, err = c.kind(device, p)
	if err != nil {
		return nil, 0, err
	}
	if k.fits {
		cutoff = c.kept.measurementCutoff(device, k.shape, p.Other)
	}
	if isOrdinary {
		c.recent = verdict{device, use, k, cutoff}
	}
	return k, cutoff, nil
}

// keep adds the measurement whose row is at the end of c.rows, beginning at the offset from.
func (c *collector) keep(key series.Key, k *kind, from int, visit uint32) {
	if k != c.found {
		c.found = k
		c.shared = c.kinds[string(k.stored)]
	}
	if c.shared == nil {
		c.shared = k
		c.kinds[string(k.stored)] = k
		c.size += len(k.stored)
	}
	c.items = append(c.items, collected{key, c.shared, uint32(from), uint32(len(c.rows)), visit})
	c.size += len(c.rows) - from + rowOverhead
}

// cut sorts the measurements, and drops those that exceed the budget. It also removes duplicates, because a measurement
// that is being packed is stored twice.
func (c *collector) cut() {
	c.spare = slices.Grow(c.spare[:0], len(c.items))
	sortCollected(c.items, c.spare[:len(c.items)], c.args.Revert)
	c.items = slices.CompactFunc(c.items, func(a, b collected) bool { return a.key == b.key })
	if c.size <= c.budget {
		return
	}
	all := c.items
	rows := c.rows
	c.items = all[:0]
	c.rows = make([]byte, 0, len(rows))
	c.size = 0
	c.found = nil
	clear(c.kinds)
	for _, m := range all {
		if c.size > c.budget {
			c.endAt(c.items[len(c.items)-1].key)
			break
		}
		from := len(c.rows)
		c.rows = append(c.rows, rows[m.from:m.to]...)
		c.keep(m.key, m.kind, from, m.visit)
	}
}

// endAt makes a measurement the last one of the block.
func (c *collector) endAt(last series.Key) {
	c.isCut = true
	c.last = last
	if c.args.Revert {
		c.scanned.From = last.Time
	} else {
		c.scanned.To = last.Time + 1
	}
}

// rest returns the arguments that select the wanted measurements after the block, or nil if there are none.
func (c *collector) rest(a blockArgs, wanted history.Window) *blockArgs {
	a.Span = 0
	if len(c.items) > 0 {
		a.Span = max(1, min(c.scanned.To-c.scanned.From, maxSpan)*int64(c.budget)/int64(c.size))
	}
	switch {
	case c.isCut:
		a.After = c.last.ID()
	case a.Revert && c.scanned.From == wanted.From, !a.Revert && c.scanned.To == wanted.To:
		return nil
	case a.Revert:
		a.To = c.scanned.From
	default:
		a.From = c.scanned.To
	}
	return &a
}

// maxSpan is the length of a time bucket in milliseconds, beyond which no scan of all devices extends.
var maxSpan = series.Bucket(1).Start()
