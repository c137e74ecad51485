package history

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
)

// scatter stores random measurements of a device as rows, row groups, single chunks inside larger ones, and rows that are
// also in a chunk. It returns them in order.
func scatter(random *rand.Rand, p *Place, start int64, b *wire.Batch) (all []series.Point) {
	var chunk []series.Point
	putChunk := func(points ...series.Point) {
		if len(points) > 0 {
			b.Put(wire.ClassChunk, p.key(points[0].Time, points[0].N), series.AppendChunk(nil, points))
		}
	}
	count := []int{0, 1, 30, 12_000}[random.IntN(4)]
	rowShare := random.IntN(3) * 45
	at := start
	for len(all) < count {
		at += 1 + random.Int64N(2<<30/int64(count))
		var same []series.Point
		for n := range 1 + random.IntN(8)/6*3 {
			point := series.Point{Time: at, N: uint16(n), Shape: uint32(1 + random.IntN(2))}
			for range point.Shape {
				point.Values = append(point.Values, series.Int(random.Int64N(1000)))
			}
			if random.IntN(20) == 0 {
				point.Device = at - 5
				point.Other = []byte(`{"a":1}`)
			}
			same = append(same, point)
		}
		all = append(all, same...)
		if len(chunk) > series.MaxChunk-len(same) || len(chunk) > 0 && series.BucketOf(chunk[0].Time) != series.BucketOf(at) {
			putChunk(chunk...)
			chunk = nil
		}
		form := random.IntN(100)
		if form <= rowShare && len(same) > 1 {
			b.Put(wire.ClassMeasurement, p.key(at, 0), series.AppendGroup(nil, same))
		} else if form <= rowShare {
			b.Put(wire.ClassMeasurement, p.key(at, 0), same[0].Row.Append(nil))
		}
		if form > 95 && len(same) == 1 {
			putChunk(same...)
		} else if form >= rowShare {
			chunk = append(chunk, same...)
		}
	}
	putChunk(chunk...)
	return all
}

func TestReaderYieldsEachMeasurementOnceAndInOrder(t *testing.T) {
	const start = 1700 << 30
	random := seedtest.Rand(t)
	d := newDisk()
	model := map[ids.Object][]series.Point{}
	var b wire.Batch
	for i := range 12 {
		p := Place{State: d, Tenant: 1, Device: ids.Object(1<<40 + i*(1+i%2))}
		if model[p.Device] == nil {
			model[p.Device] = scatter(random, &p, start+random.Int64N(3<<30), &b)
		}
	}
	scatter(random, &Place{State: d, Tenant: 2, Device: 1 << 40}, start, &b)
	d.commit(&b)
	for round := range 8 {
		from := series.PositionOf(start+int64(round)*random.Int64N(1<<29), uint16(round%3))
		to := from + series.PositionOf(random.Int64N(6<<30), 0)
		if some := model[slices.Min(slices.Collect(maps.Keys(model)))]; len(some) > 0 && round%2 == 1 {
			from = min(to, series.PositionOf(some[random.IntN(len(some))].Time, 1))
		}
		r, err := (&Everyone{State: d, Tenant: 1}).NewReader(from.Time(), to.Time()+1)
		if err != nil {
			t.Fatal(err)
		}
		got := map[ids.Object][]series.Point{}
		for device := range r.Devices(0) {
			for batch, err := range r.Batches(device, from, to) {
				if err != nil {
					t.Fatal(err)
				}
				for _, e := range batch.Entries {
					row := batch.Row(&e)
					row.Values = slices.Clone(row.Values)
					row.Other = slices.Clone(row.Other)
					got[device] = append(got[device], series.Point{Time: e.Time, N: e.N, Row: row})
				}
			}
		}
		r.Close()
		for device, all := range model {
			want := slices.DeleteFunc(slices.Clone(all), func(p series.Point) bool {
				at := series.PositionOf(p.Time, p.N)
				return at < from || at >= to
			})
			if len(want)+len(got[device]) > 0 && !reflect.DeepEqual(got[device], want) {
				t.Fatalf("round %d, device %s: the %d measurements differ from the %d of the model", round, device, len(got[device]), len(want))
			}
		}
	}
}

func TestReaderSkipsAbsentDevicesAlsoIfNothingIsRead(t *testing.T) {
	const start = 1700 << 30
	d := newDisk()
	var b wire.Batch
	want := []ids.Object{1 << 40, 1 << 50}
	for _, device := range want {
		p := Place{State: d, Tenant: 1, Device: device}
		row := series.Row{Shape: 1, Values: []series.Number{series.Int(1)}}
		b.Put(wire.ClassMeasurement, p.key(start, 0), row.Append(nil))
	}
	d.commit(&b)
	r, err := (&Everyone{State: d, Tenant: 1}).NewReader(start, start+1)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var got []ids.Object
	for device := range r.Devices(0) {
		got = append(got, device)
		if len(got) > 20 {
			t.Fatalf("the reader offers every ID: %v", got)
		}
	}
	if !slices.Contains(got, want[0]) || !slices.Contains(got, want[1]) {
		t.Errorf("the reader offers %v, which lacks one of %v", got, want)
	}
}
