package telemetry

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// runWork is the work of the shardReader at which a run ends, however little it has. It keeps each call short.
const runWork = 4 << 20

// runArgs are the arguments of a call that asks one shard for the next run of an export. Of findArgs, the filter and the
// direction apply.
type runArgs struct {
	findArgs
	// Every and Zone define the periods if the run is to have summaries instead of measurements.
	Every series.Interval `json:"every,omitzero"`
	Zone  string          `json:"zone,omitempty"`
	// Begin is the Next of the previous run.
	Begin series.Key `json:"begin,omitzero"`
	// OnlyRange asks for nothing but the From and To of the run.
	OnlyRange bool `json:"onlyRange,omitempty"`
}

// run has the measurements or summaries of some consecutive devices in list order (docs/formats/calls.md).
type run struct {
	// Texts has the sources and the shapes to which the rows refer by offsets. Each is preceded by its length.
	Texts []byte `json:"texts,omitempty"`
	// Rows has for each measurement the difference from the previous time, the length of the rest, the offsets of the source
	// and the shape, the sequence number and a series.Row.
	Rows []byte `json:"rows,omitempty"`
	// Next is where the next run begins in the order of the devices, or nil after the last run.
	Next *series.Key `json:"next,omitempty"`
	// The shard has no selected measurements outside the range [From, To).
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

var readRun = owner.New("readRun", owner.Again, onSnapshot((*Service).readRun))

// readRun reads devices in the order of the store until a run is full, and then sorts what it has found.
func (s *Service) readRun(ctx context.Context, _ owner.Here, a *runArgs) (result run, err error) {
	err = s.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
		r, err := s.newShardReader(ctx, &a.findArgs)
		if err != nil {
			return err
		}
		defer r.close()
		result = run{From: r.from, To: r.to}
		if a.OnlyRange {
			return nil
		}
		b := runBuilder{reader: r, sources: s.sourcesIn(r.place.State), tenant: s.tenant, limit: s.exportLimits.run, shapes: map[*series.Shape]int{}}
		b.runMemory = runMemories.Get().(*runMemory)
		defer b.release()
		err = b.fill(a)
		if err != nil {
			return err
		}
		result.Texts = b.texts
		result.Rows = b.sortedRows(a.Revert)
		result.Next = b.next
		return nil
	})
	return result, err
}

// runBuilder collects the rows of a run in the order of the devices.
type runBuilder struct {
	reader  *shardReader
	sources Sources
	tenant  string
	limit   int         // the size at which the run is full
	next    *series.Key // see run.Next

	*runMemory
	texts    []byte
	shapes   map[*series.Shape]int // their offsets in texts
	device   ids.Object            // of the latest row
	source   int                   // its offset in texts
	shape    *series.Shape         // of the latest row
	shapeAt  int                   // its offset in texts
	encoding []byte
}

// runMemory has the slices of a runBuilder that the next one uses again.
type runMemory struct {
	items, spare []runItem
	rows         []byte // without their times and lengths
}

// runItem is the row runMemory.rows[from:to].
type runItem struct {
	time     int64
	from, to uint32
}

var runMemories = sync.Pool{New: func() any { return new(runMemory) }}

func (m *runMemory) release() {
	m.items = m.items[:0]
	m.rows = m.rows[:0]
	runMemories.Put(m)
}

// fill adds devices until the run is full.
func (b *runBuilder) fill(a *runArgs) error {
	addDevice := b.addMeasurements
	if a.Every != (series.Interval{}) {
		z, err := newSummarizer(b, a)
		if err != nil {
			return err
		}
		addDevice = z.addDevice
	}
	for device := range b.reader.devices(a.Begin.Device) {
		begin := series.Key{Device: device}
		if device == a.Begin.Device {
			begin = a.Begin
		}
		if b.reader.work >= runWork {
			b.next = &begin
			return nil
		}
		err := addDevice(begin)
		if err != nil || b.next != nil {
			return err
		}
	}
	return nil
}

// addMeasurements adds the measurements of a device from the given one on, until the run is full.
func (b *runBuilder) addMeasurements(begin series.Key) error {
	var row series.Row
	for some, err := range b.reader.read(begin.Device, series.PositionOf(begin.Time, begin.N), b.reader.to) {
		if err != nil {
			return err
		}
		for i := range some.Entries {
			e := &some.Entries[i]
			shape := some.Shapes[e.Layout]
			row.Device = e.Device
			row.Values = some.Values[e.First:][:len(shape.Series)]
			row.Other = nil
			if e.HasOther() {
				row.Other = some.Row(e).Other
			}
			err = b.add(series.Key{Device: some.Device, Time: e.Time, N: e.N}, shape, &row)
			if err != nil || b.next != nil {
				return err
			}
		}
	}
	return nil
}

// add adds a row. If the run is full, it sets b.next instead.
func (b *runBuilder) add(key series.Key, shape *series.Shape, row *series.Row) error {
	if len(b.rows)+len(b.texts) >= b.limit {
		b.next = new(key)
		return nil
	}
	if key.Device != b.device {
		err := b.useSource(key.Device)
		if err != nil {
			return err
		}
	}
	if shape != b.shape {
		b.useShape(shape)
	}
	row.Shape = 1 // the shape is among the texts
	from := len(b.rows)
	rows := binary.AppendUvarint(b.rows, uint64(b.source))
	rows = binary.AppendUvarint(rows, uint64(b.shapeAt))
	rows = binary.AppendUvarint(rows, uint64(key.N))
	b.rows = row.Append(rows)
	b.items = append(b.items, runItem{key.Time, uint32(from), uint32(len(b.rows))})
	return nil
}

// useSource adds a device to the texts: its ID in 8 bytes and in digits, its endpoint name, and its name unless that is the
// same.
func (b *runBuilder) useSource(device ids.Object) error {
	name, endpoint, err := namesOf(b.sources, b.tenant, device)
	b.encoding = wire.AppendText(device.Append(b.encoding[:0]), device.String())
	b.encoding = wire.AppendText(b.encoding, endpoint)
	if name != endpoint {
		b.encoding = append(b.encoding, name...)
	}
	b.device = device
	b.source = b.addText(b.encoding)
	return err
}

func (b *runBuilder) useShape(shape *series.Shape) {
	offset, isKnown := b.shapes[shape]
	if !isKnown {
		b.encoding = shape.Append(b.encoding[:0])
		offset = b.addText(b.encoding)
		b.shapes[shape] = offset
	}
	b.shape = shape
	b.shapeAt = offset
}

func (b *runBuilder) addText(text []byte) (offset int) {
	offset = len(b.texts)
	b.texts = append(binary.AppendUvarint(b.texts, uint64(len(text))), text...)
	return offset
}

// sortedRows returns run.Rows. The rows were added by device and sequence number, so a stable sort by time is enough.
func (m *runMemory) sortedRows(revert bool) []byte {
	m.sortByTime()
	if revert {
		slices.Reverse(m.items)
	}
	const usualHeader = 3
	rows := make([]byte, 0, len(m.rows)+usualHeader*len(m.items))
	previous := int64(0)
	for _, item := range m.items {
		rows = binary.AppendVarint(rows, item.time-previous)
		rows = binary.AppendUvarint(rows, uint64(item.to-item.from))
		rows = append(rows, m.rows[item.from:item.to]...)
		previous = item.time
	}
	return rows
}

// sortByTime is a stable radix sort of m.items.
func (m *runMemory) sortByTime() {
	const digitBits = 11
	const digitMask = 1<<digitBits - 1
	first := int64(series.MaxTime)
	last := int64(math.MinInt64)
	isSorted := true
	for _, item := range m.items {
		isSorted = isSorted && item.time >= last
		first = min(first, item.time)
		last = max(last, item.time)
	}
	if isSorted {
		return
	}
	m.spare = slices.Grow(m.spare[:0], len(m.items))[:len(m.items)]
	for shift := 0; (last-first)>>shift > 0; shift += digitBits {
		var places [digitMask + 1]int32
		for _, item := range m.items {
			places[(item.time-first)>>shift&digitMask]++
		}
		next := int32(0)
		for digit, count := range places {
			places[digit] = next
			next += count
		}
		to := m.spare
		for _, item := range m.items {
			digit := (item.time - first) >> shift & digitMask
			to[places[digit]] = item
			places[digit]++
		}
		m.items, m.spare = m.spare, m.items
	}
}
