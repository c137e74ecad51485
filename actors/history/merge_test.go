package history

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// checkChunks fails if chunks of several rows overlap. It returns how many chunks have one row.
func checkChunks(d *disk) (singles int, err error) {
	var last series.Key
	for _, r := range d.Records(wire.ClassChunk) {
		k, _, _ := series.ParseKey([]byte(r.Key))
		points, err := series.ParseChunk([]byte(r.Value), k.Time, nil)
		switch {
		case err != nil:
			return 0, err
		case len(points) == 1:
			singles++
		case k.Compare(last) <= 0:
			return 0, fmt.Errorf("the chunk at %v overlaps the one before, which ends at %v", k, last)
		default:
			last = series.Key{Time: points[len(points)-1].Time, N: points[len(points)-1].N}
		}
	}
	return singles, nil
}

// Messages of any size and order are stored once, while commits lag and buckets are packed.
func TestMessagesAreMerged(t *testing.T) {
	suite.Integration(t)
	for range 6 {
		seed := seedtest.Next(t)
		if err := mergeMessages(t, rand.New(rand.NewPCG(seed, 0))); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func mergeMessages(t *testing.T, random *rand.Rand) error {
	type reading struct{ ms, value int64 }
	d := newDisk()
	p, packer := Place{State: d, Device: 7}, &Packer{State: d}
	r := &Recorder{place: p, packer: packer}
	var b wire.Batch
	commit := func() { d.commit(&b); r.Committed(r.Written()) }
	keys, stamped := map[series.Key]int64{}, map[reading]int{}
	first := series.BucketOf(start.UnixMilli())
	for turn := range int64(60) {
		switch random.IntN(12) {
		case 0:
			packer.Close(first+series.Bucket(random.IntN(3)), &b)
			commit()
		case 1, 2: // the packer's step is not committed when the next message comes
			commit()
			if _, err := packer.Step(random.IntN(3000), &b); err != nil {
				return err
			}
		case 3:
			commit()
			r = &Recorder{place: p, mark: r.mark, packer: packer}
		case 6:
			if _, err := r.PackOpen(&b); err != nil {
				return err
			}
		case 4, 5:
			commit()
		}
		from := first.End() - 3000 + random.Int64N(6000) + random.Int64N(2)*(turn/30)<<30
		span, own := 1+random.Int64N([]int64{2, 300, 6000}[random.IntN(3)]), random.IntN(4) > 0
		all := make([]Measurement, 1+random.IntN([]int{2, 40, 250, 250, 1500}[random.IntN(5)]))
		for i := range all {
			value := random.Int64N(3)
			if !own {
				value += 10
			}
			all[i] = *temperature(time.UnixMilli(from+random.Int64N(span)), value, own)
		}
		var wrong error
		unmatched := maps.Clone(stamped)
		err := r.MeasureAll(&Message{}, all, &b, func(i int, o Outcome) {
			one := reading{all[i].Time.UnixMilli(), int64(all[i].Values[0].Float64())}
			_, taken := keys[o.Key]
			if o.Refused != nil || o.Repeated != (unmatched[one] > 0) || taken != o.Repeated || o.Key.Time != one.ms {
				wrong = fmt.Errorf("message %d: %+v for %v, whose key is taken: %v", turn, o, one, taken)
			}
			if keys[o.Key] = one.value; o.Repeated {
				unmatched[one]--
			} else if own {
				stamped[one]++
			}
		})
		if err = errors.Join(err, wrong); err != nil {
			return err
		}
	}
	commit()
	for range 5 {
		from, to := begin, end
		if random.IntN(2) == 0 {
			from = first.End() - 3000 + random.Int64N(6000)
			to = from + random.Int64N(3000)
		}
		var want []series.Point
		for k, value := range keys {
			if k.Time >= from && k.Time < to {
				want = append(want, series.Point{Time: k.Time, N: k.N, Row: series.Row{Values: []series.Number{series.Int(value)}}})
			}
		}
		slices.SortFunc(want, func(a, b series.Point) int { return compare(&a, &b) })
		for _, reverse := range []bool{false, true} {
			got := read(t, &p, from, to, reverse)
			if !slices.EqualFunc(got, want, func(a, b series.Point) bool { return compare(&a, &b) == 0 && a.Values[0] == b.Values[0] }) {
				return fmt.Errorf("%d points are read with reverse %v, want %d", len(got), reverse, len(want))
			}
			slices.Reverse(want)
		}
	}
	_, err := checkChunks(d)
	return err
}

// Late readings that come one by one end up in chunks, so that nobody walks over them.
func TestLateReadingsAreMerged(t *testing.T) {
	d := newDisk()
	r := recorder(Place{State: d, Device: 7}, Mark{})
	var b wire.Batch
	r.packer.Close(series.BucketOf(end), &b)
	for _, second := range seedtest.Rand(t).Perm(2000) {
		if _, _, err := r.Measure(temperature(start.Add(time.Duration(second)*time.Second), 1, true), &b); err != nil {
			t.Fatal(err)
		}
		d.commit(&b)
		r.Committed(r.Written())
	}
	if singles, err := checkChunks(d); err != nil || singles > 5*minMerge {
		t.Errorf("%d chunks of one row, %v", singles, err)
	}
	if got := read(t, &r.place, begin, end, false); len(got) != 2000 {
		t.Errorf("%d points", len(got))
	}
}

// A step of the packer ends near its budget, also if all rows lie between those of a chunk.
func TestStepKeepsItsBudgetWithLateRows(t *testing.T) {
	d := newDisk()
	r := recorder(Place{State: d, Device: 7}, Mark{})
	var b wire.Batch
	row := series.Row{Shape: 1, Values: []series.Number{series.Int(1)}}
	ms := start.UnixMilli()
	b.Put(wire.ClassChunk, r.place.key(ms, 0), series.AppendChunk(nil, []series.Point{{Time: ms, Row: row}, {Time: ms + 9000, Row: row}}))
	for i := range int64(5000) {
		b.Put(wire.ClassMeasurement, r.place.key(ms+1+i, 0), row.Append(nil))
	}
	r.packer.Close(series.BucketOf(end), &b)
	for done := false; !done; {
		d.commit(&b)
		var err error
		if done, err = r.packer.Step(10_000, &b); err != nil || len(b.Bytes()) > 10_200 {
			t.Fatalf("a step of %d bytes, %v", len(b.Bytes()), err)
		}
	}
	if got := read(t, &r.place, begin, end, true); len(got) != 5002 {
		t.Errorf("%d points", len(got))
	}
}

// Equal items of one message all count, and each stands for one of the next message.
func TestEqualItemsOfOneMessage(t *testing.T) {
	r := recorder(Place{State: newDisk(), Device: 7}, Mark{})
	var b wire.Batch
	for round, want := range []int{3, 0} { // nothing is committed in between
		var m Message
		var all []Measurement
		events, measurements := 0, 0
		for range 3 {
			all = append(all, *temperature(start, 20, true))
			e := &Event{Event: series.Event{Report: series.Report{Type: "t"}}, Time: start, Stamped: true}
			if _, repeated, err := r.RecordEvent(&m, e, &b); err != nil {
				t.Fatal(err)
			} else if !repeated {
				events++
			}
		}
		err := r.MeasureAll(&m, all, &b, func(_ int, o Outcome) {
			if !o.Repeated {
				measurements++
			}
		})
		if err != nil || events != want || measurements != want {
			t.Errorf("round %d: %d new events and %d new measurements, want %d each; %v", round, events, measurements, want, err)
		}
	}
}

// A call that fails leaves no trace, and the recorder still knows what it wrote before.
func TestAtomically(t *testing.T) {
	d := newDisk()
	r := recorder(Place{State: d, Device: 7}, Mark{})
	var b wire.Batch
	measure := func(kind string, second int, b *wire.Batch) error {
		m := temperature(start.Add(time.Duration(second)*time.Second), 1, false)
		m.Shape.Type = kind
		_, _, err := r.Measure(m, b)
		return err
	}
	alarm := &series.Alarm{Report: series.Report{Type: "smoke"}, Severity: series.Major, Status: series.Active}
	_, _, raised := r.Raise(start, false, alarm, &b)
	if err := errors.Join(raised, measure("a", 5, &b), measure("a", 1, &b)); err != nil {
		t.Fatal(err)
	}
	err := r.Atomically(&b, func(b *wire.Batch) error {
		_, _, raised := r.Raise(start, false, alarm, b)
		return errors.Join(raised, measure("lost", 9, b), ErrMany)
	})
	if !errors.Is(err, ErrMany) {
		t.Fatal(err)
	}
	a, _, raised := r.Raise(start, false, alarm, &b)
	if err := errors.Join(raised, measure("b", 1, &b)); err != nil || a.Count != 2 {
		t.Fatalf("the alarm is %+v, %v", a, err)
	}
	d.commit(&b)
	shapes, _ := r.place.Shapes()
	var got []string
	for _, point := range read(t, &r.place, begin, end, false) {
		got = append(got, fmt.Sprint(shapes[point.Shape-1].Type, point.N))
	}
	if want := []string{"a0", "b1", "a0"}; !slices.Equal(got, want) || len(shapes) != 2 {
		t.Errorf("there is %q of %d shapes, want %q", got, len(shapes), want)
	}
}
