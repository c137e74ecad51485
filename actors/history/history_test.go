package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
)

// disk is a wire.Reader that has what was committed to shard 0.
type disk struct{ storetest.Store }

func newDisk() *disk { return &disk{} }

func (d *disk) commit(b *wire.Batch) {
	d.Apply(0, b)
	b.Reset()
}

// recorder goes on where the mark stands, for a device of management.
func recorder(p Place, m Mark) *Recorder {
	return &Recorder{place: p, mark: m, packer: &Packer{State: p.State}}
}

var (
	start = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	// All data of the tests lies between them: a span without bounds has 65 536 buckets.
	begin, end = start.AddDate(0, -2, 0).UnixMilli(), start.AddDate(1, 0, 0).UnixMilli()
)

func temperature(at time.Time, value int64, stamped bool) *Measurement {
	return &Measurement{
		Shape: series.Shape{Type: "c8y_Temp", Series: []series.Series{{Fragment: "c8y_Temp", Name: "T", Unit: "C"}}},
		Time:  at, Stamped: stamped, Values: []series.Number{series.Int(value)},
	}
}

func read(t testing.TB, p *Place, from, to int64, reverse bool) (list []series.Point) {
	t.Helper()
	for point, err := range p.Points(from, to, reverse, nil) {
		if err != nil {
			t.Fatal(err)
		}
		copied := *point
		copied.Values, copied.Inline = slices.Clone(point.Values), slices.Clone(point.Inline)
		list = append(list, copied)
	}
	return list
}

// A datum with the device's time counts once, one without always.
func TestRepetitions(t *testing.T) {
	d := newDisk()
	p := Place{State: d, Device: 7}
	r := recorder(p, Mark{})
	var b wire.Batch
	measure := func(m *Measurement, want bool) {
		t.Helper()
		_, repeated, err := r.Measure(m, &b)
		if err != nil || repeated != want {
			t.Errorf("%v at %v: repeated %v, %v", m.Values, m.Time, repeated, err)
		}
		d.commit(&b)
		again, err := ParseMark(r.mark.Append(nil)) // the device sleeps after each
		if err != nil || again != r.mark {
			t.Fatalf("the mark %+v is read as %+v, %v", r.mark, again, err)
		}
		r = recorder(p, again)
	}
	measure(temperature(start, 20, true), false)
	measure(temperature(start, 20, true), true)
	measure(temperature(start, 21, true), false) // another value of the same time
	measure(temperature(start.Add(time.Minute), 20, true), false)
	measure(temperature(start, 20, true), true)
	measure(temperature(start.Add(time.Minute), 20, false), false)
	measure(temperature(start.Add(time.Minute), 20, false), false)
	measure(temperature(start.Add(-time.Minute), 3, true), false)
	measure(temperature(start.Add(-time.Minute), 3, true), true)
	// The server's time counts, the device's stands beside it.
	late := func(minute int, device time.Duration) *Measurement {
		m := temperature(start.Add(time.Duration(minute)*time.Minute), 5, false)
		m.Device = start.Add(device)
		return m
	}
	measure(late(10, time.Second), false)
	measure(late(11, 2*time.Second), false)
	measure(late(12, time.Second), true)
	measure(late(13, 0), false)
	var got []string
	for _, point := range read(t, &p, begin, end, false) {
		got = append(got, fmt.Sprint(time.UnixMilli(point.Time).Sub(start), point.N, point.Values[0]))
	}
	if want := []string{"-1m0s 0 3", "0s 0 20", "0s 1 21", "1m0s 0 20", "1m0s 1 20", "1m0s 2 20", "10m0s 0 5", "11m0s 0 5", "13m0s 0 5"}; !slices.Equal(got, want) {
		t.Errorf("there is %q, want %q", got, want)
	}
	for _, at := range []time.Time{time.Unix(-1, 0), time.Date(4300, 1, 1, 0, 0, 0, 0, time.UTC)} {
		if _, _, err := r.Measure(temperature(at, 1, true), &b); err != ErrTime {
			t.Errorf("%v: %v", at, err)
		}
	}
}

// Whatever is written, late or in time, packed or not, is read in its order, each once.
func TestAllIsRead(t *testing.T) {
	suite.Integration(t)
	seed := seedtest.Next(t)
	random := rand.New(rand.NewPCG(seed, 0))
	for range 15 {
		d := newDisk()
		var b wire.Batch
		packer := &Packer{State: d}
		type device struct {
			p    Place
			r    *Recorder
			want []series.Point
		}
		devices := make([]*device, 1+random.IntN(4))
		for i := range devices {
			p := Place{State: d, Tenant: series.Tenant(i % 2), Device: ids.Object(random.Uint64())}
			devices[i] = &device{p: p, r: recorder(p, Mark{})}
			devices[i].r.packer = packer
		}
		now := start
		for range random.IntN(6000) {
			dev := devices[random.IntN(len(devices))]
			now = now.Add(time.Duration(random.IntN(1000)) * time.Millisecond)
			at := now
			switch random.IntN(300) {
			case 0: // some weeks later
				now = now.Add(time.Duration(random.IntN(20)) * 24 * time.Hour)
			case 1, 2, 3:
				at = now.Add(-time.Duration(random.IntN(30*24)) * time.Hour)
			case 4:
				packer.Close(series.BucketOf(now.UnixMilli()), &b)
			case 5:
				if _, err := packer.Step(random.IntN(5000), &b); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			case 6: // another node leads the shard
				*packer = Packer{State: d}
				if err := packer.Load(); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			case 7:
				dev.r = recorder(dev.p, dev.r.Mark())
				dev.r.packer = packer
			}
			m := temperature(at, random.Int64N(50), random.IntN(2) == 0)
			if random.IntN(3) == 0 {
				m.Shape.Type = fmt.Sprint("kind ", random.IntN(3))
			}
			k, repeated, err := dev.r.Measure(m, &b)
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if !repeated {
				dev.want = append(dev.want, series.Point{Time: k.Time, N: k.N, Row: series.Row{Values: m.Values}})
			}
			d.commit(&b)
		}
		for _, dev := range devices {
			slices.SortFunc(dev.want, func(a, b series.Point) int { return compare(&a, &b) })
			from, to := start.Add(time.Duration(random.IntN(200))*time.Hour).UnixMilli(), now.Add(-time.Duration(random.IntN(200))*time.Hour).UnixMilli()
			for _, part := range [][2]int64{{start.AddDate(0, -2, 0).UnixMilli(), now.UnixMilli() + 1}, {from, to}} {
				var want []series.Point
				for _, point := range dev.want {
					if point.Time >= part[0] && point.Time < part[1] {
						want = append(want, point)
					}
				}
				forwards, backwards := read(t, &dev.p, part[0], part[1], false), read(t, &dev.p, part[0], part[1], true)
				slices.Reverse(backwards)
				for name, got := range map[string][]series.Point{"forwards": forwards, "backwards": backwards} {
					if !slices.EqualFunc(got, want, func(a, b series.Point) bool {
						return a.Time == b.Time && a.N == b.N && a.Values[0] == b.Values[0]
					}) {
						t.Fatalf("seed %d, %s: %d points, want %d", seed, name, len(got), len(want))
					}
				}
			}
		}
	}
}

// Old data goes in one piece for each kind, that of other tenants stays.
func TestExpire(t *testing.T) {
	d := newDisk()
	var b wire.Batch
	places := []Place{{State: d, Tenant: 1, Device: 1}, {State: d, Tenant: 2, Device: 2}}
	for _, p := range places {
		r := recorder(p, Mark{})
		for day := range 100 {
			at := start.Add(time.Duration(day) * 24 * time.Hour)
			if _, _, err := r.Measure(temperature(at, int64(day), true), &b); err != nil {
				t.Fatal(err)
			}
			if _, _, err := r.Happened(at, true, &series.Event{Report: series.Report{Type: "t"}}, &b); err != nil {
				t.Fatal(err)
			}
			d.commit(&b)
		}
	}
	packer := Packer{State: d}
	cut := start.Add(50 * 24 * time.Hour).UnixMilli()
	for range 2 {
		if err := packer.Expire(1, cut, &b, wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport); err != nil {
			t.Fatal(err)
		}
		if b.Len() != 0 && b.Len() != 2 {
			t.Errorf("%d writes", b.Len())
		}
		d.commit(&b)
	}
	if got := read(t, &places[0], begin, end, false); len(got) > 63 || len(got) < 50 || got[0].Time < cut-13*24*3600*1000 {
		t.Errorf("%d measurements are left, from %v on", len(got), time.UnixMilli(got[0].Time))
	}
	if got := read(t, &places[1], begin, end, false); len(got) != 100 {
		t.Errorf("the other tenant has %d left", len(got))
	}
}

// One alarm of a type at a time: it counts up, and another one comes when it is cleared.
func TestAlarms(t *testing.T) {
	d := newDisk()
	p := Place{State: d, Device: 3}
	r := recorder(p, Mark{})
	var b wire.Batch
	raise := func(minute int, stamped bool) *series.Alarm {
		t.Helper()
		a := &series.Alarm{Report: series.Report{Type: "smoke", Text: fmt.Sprint("minute ", minute)}, Severity: series.Major, Status: series.Active}
		now, _, err := r.Raise(start.Add(time.Duration(minute)*time.Minute), stamped, a, &b)
		if err != nil {
			t.Fatal(err)
		}
		d.commit(&b)
		r = recorder(p, r.Mark())
		return now
	}
	first := raise(0, true).First
	raise(1, true)
	raise(1, true) // the same again
	if a := raise(2, false); a.Count != 3 || a.Text != "minute 0" || a.First != first || a.Time != start.Add(2*time.Minute).UnixMilli() {
		t.Errorf("raised three times: %+v", a)
	}
	clear := func(a *series.Alarm) { a.Status = series.Cleared }
	if a, err := r.Change("smoke", clear, &b); err != nil || a == nil || a.First != first {
		t.Fatalf("cleared: %+v, %v", a, err)
	}
	d.commit(&b)
	if a, err := r.Change("smoke", clear, &b); a != nil || err != nil || b.Len() > 0 {
		t.Errorf("cleared again: %+v, %v", a, err)
	}
	if a := raise(3, false); a.Count != 1 || a.First == first {
		t.Errorf("after it was cleared: %+v", a)
	}
	var got []string
	for r, err := range p.Reports(begin, end, true) {
		switch {
		case err != nil:
			t.Fatal(err)
		case r.Alarm != nil:
			got = append(got, fmt.Sprint(r.Alarm.Status, r.Alarm.Count, r.Key.At().Sub(start)))
		case r.Moved != nil && r.Key == first:
			got = append(got, fmt.Sprint("moved to ", r.Moved.At().Sub(start)))
		}
	}
	if want := []string{"CLEARED 3 2m0s", "moved to 2m0s"}; !slices.Equal(got, want) {
		t.Errorf("reports: %q, want %q", got, want)
	}
	if alarms, err := p.Alarms(); err != nil || len(alarms) != 1 || r.Mark().Alarms != 1 {
		t.Errorf("%d alarms, %v, mark %+v", len(alarms), err, r.Mark())
	}
}

// A device with more kinds of measurements than there are numbers loses none.
func TestManyShapes(t *testing.T) {
	d := newDisk()
	p := Place{State: d, Device: 3}
	r := recorder(p, Mark{})
	var b wire.Batch
	for i := range MaxShapes + 5 {
		m := temperature(start.Add(time.Duration(i)*time.Second), int64(i), false)
		m.Shape.Type = fmt.Sprint("type ", i)
		if _, _, err := r.Measure(m, &b); err != nil {
			t.Fatal(err)
		}
	}
	d.commit(&b)
	shapes, err := p.Shapes()
	if err != nil || len(shapes) != MaxShapes {
		t.Fatalf("%d shapes, %v", len(shapes), err)
	}
	for i, point := range read(t, &p, begin, end, false) {
		var s series.Shape
		if point.Shape > 0 {
			s = shapes[point.Shape-1]
		} else if s, err = series.ParseShape(point.Inline); err != nil {
			t.Fatal(err)
		}
		if s.Type != fmt.Sprint("type ", i) {
			t.Fatalf("measurement %d has type %q", i, s.Type)
		}
	}
}

// Of a device that reports what it reported last time, nothing is read.
func BenchmarkMeasure(b *testing.B) {
	p := Place{State: newDisk(), Device: 3}
	var batch wire.Batch
	m := temperature(start, 20, false)
	first := recorder(p, Mark{})
	if _, _, err := first.Measure(m, &batch); err != nil {
		b.Fatal(err)
	}
	mark := first.Mark()
	b.ReportAllocs()
	for b.Loop() {
		batch.Reset()
		m.Time = m.Time.Add(time.Minute)
		r := recorder(p, mark)
		if _, _, err := r.Measure(m, &batch); err != nil {
			b.Fatal(err)
		}
	}
}

// Each tenant has its own number in a shard, whatever was committed in between, and for ever.
func TestTenants(t *testing.T) {
	d := newDisk()
	var b wire.Batch
	k := &Keeper{State: d}
	given := map[string]series.Tenant{}
	for i := range 200 {
		name := fmt.Sprint("t", i%20)
		r, err := k.Recorder(name, 1, Mark{}, &b)
		if err != nil {
			t.Fatal(err)
		}
		if before, ok := given[name]; ok && before != r.place.Tenant || r.place.Tenant == 0 {
			t.Fatalf("tenant %s has the number %d, and had %d", name, r.place.Tenant, before)
		}
		switch given[name] = r.place.Tenant; i % 7 {
		case 0:
			d.commit(&b)
			if i > 100 {
				k = &Keeper{State: d}
			}
		case 1:
			b.Reset() // lost
		}
		for other := range given {
			if number, found, _ := TenantOf(d, 0, other); i > 100 && !found {
				delete(given, other) // nobody has committed data of it
			} else if found && number != given[other] {
				t.Fatalf("tenant %s is number %d in the store, and was given %d", other, number, given[other])
			}
		}
	}
	if r, err := k.Recorder("", 1, Mark{}, &b); err != nil || r.place.Tenant != 0 {
		t.Errorf("management has the number %d, %v", r.place.Tenant, err)
	}
}
