package history

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
)

// station is a device that sleeps between its messages.
type station struct {
	*disk
	t      *testing.T
	keeper *Keeper
	mark   Mark
}

func newStation(t *testing.T) *station {
	d := newDisk()
	return &station{disk: d, t: t, keeper: &Keeper{State: d}}
}

// do commits what f writes with a new recorder.
func (s *station) do(f func(*Recorder, *wire.Batch) error) {
	s.t.Helper()
	var b wire.Batch
	r, err := s.keeper.Recorder("", 7, s.mark, &b)
	if err == nil {
		err = f(r, &b)
	}
	if err == nil {
		s.mark, err = ParseMark(r.mark.Append(nil))
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.commit(&b)
}

// send stores one message with count measurements, which have the given number of types and lie step apart.
func (s *station) send(at time.Time, count, types int, step time.Duration) {
	s.t.Helper()
	all := make([]Measurement, count)
	for i := range all {
		all[i] = *temperature(at.Add(time.Duration(i)*step), int64(i), false)
		all[i].Shape.Type = fmt.Sprint("kind ", i%types)
	}
	s.do(func(r *Recorder, b *wire.Batch) error { return r.MeasureAll(&Message{}, all, b, func(int, Outcome) {}) })
}

func (s *station) expect(points, rowRecords, chunks int) []series.Point {
	s.t.Helper()
	all := read(s.t, &Place{State: s.disk, Device: 7}, begin, end, false)
	got := [3]int{len(all), s.Count(wire.ClassMeasurement), s.Count(wire.ClassChunk)}
	if want := [3]int{points, rowRecords, chunks}; got != want {
		s.t.Fatalf("measurements, records of rows, and chunks: %v, want %v", got, want)
	}
	return all
}

func TestNoMessageReadsOrPacks(t *testing.T) {
	s := newStation(t)
	s.send(start, 8, 8, 0)
	s.FailReads(errors.New("the store was read"))
	for i := range 255 {
		s.send(start.Add(time.Duration(1+i)*time.Second), 8, 8, 0)
	}
	s.FailReads(nil)
	before := s.expect(2048, 256, 0)
	if busy := s.keeper.packer.TakeBusy(); !slices.Equal(busy[0], []ids.Object{7}) {
		t.Errorf("the busy devices are %v", busy)
	}
	s.do(func(r *Recorder, b *wire.Batch) error { _, err := r.PackOpen(b); return err })
	for i, p := range s.expect(2048, 0, 2) {
		if compare(&p, &before[i]) != 0 || p.Shape != uint32(1+i%8) || p.Values[0] != series.Int(int64(i%8)) {
			t.Fatalf("measurement %d is %+v", i, p)
		}
	}
}

func TestEachRowOfAGroupCanBeReadAndRemoved(t *testing.T) {
	for gone := range uint16(4) {
		s := newStation(t)
		s.send(start, 3, 3, 0)
		s.do(func(r *Recorder, b *wire.Batch) error {
			_, err := r.Remove(begin, end, func(p *series.Point, _ *series.Shape) bool { return p.N == gone }, b)
			return err
		})
		for n := range uint16(4) {
			p, err := (&Place{State: s.disk, Device: 7}).pointAt(series.Key{Time: start.UnixMilli(), N: n})
			if err != nil || (p != nil) != (n != gone && n < 3) || p != nil && p.Values[0] != series.Int(int64(n)) {
				t.Errorf("without row %d, row %d is %+v, %v", gone, n, p, err)
			}
		}
	}
}

func TestUploadsBecomeChunksAndAbsorbTheRowsBetweenThem(t *testing.T) {
	s, first := newStation(t), time.UnixMilli(series.BucketOf(start.UnixMilli()).Start())
	for day := range 5 {
		s.send(first.Add(time.Duration(24*day+12)*time.Hour), 1, 1, 0)
		s.send(first.Add(time.Duration(24*day)*time.Hour), 96, 1, 15*time.Minute)
	}
	s.expect(485, 5, 5)
	var step *PackStep
	s.do(func(r *Recorder, b *wire.Batch) error { step = r.packer.Begin(series.BucketOf(end), b); return nil })
	step.Prepare(1 << 20)
	s.send(first.Add(time.Second), 1, 1, 0) // the step has not seen this late measurement
	s.do(func(r *Recorder, b *wire.Batch) error {
		if _, err := r.Remove(begin, end, nil, b); !errors.Is(err, ErrPacking) {
			t.Errorf("a removal during the step: %v", err)
		}
		if new(Packer).Finish(step, b) == nil {
			t.Error("another leader has finished the step")
		}
		return r.packer.Finish(step, b)
	})
	s.expect(486, 0, 6)
}

func TestArchivesLearnTheNewTimesOfRedatedMeasurements(t *testing.T) {
	const ahead = 200 * 24 * time.Hour
	s := newStation(t)
	wrong := start.Add(ahead).UnixMilli()
	s.send(start.Add(ahead), 2, 1, time.Millisecond)
	s.do(func(r *Recorder, b *wire.Batch) error {
		return r.keeper.Retract(start, retraction.Entry{Kind: retraction.Start}, b)
	})
	var last retraction.Entry
	var want []retraction.Mark
	s.do(func(r *Recorder, b *wire.Batch) error {
		shapes, err := r.view().ShapeTable()
		if err != nil {
			return err
		}
		for p, err := range r.view().Points(wrong, end, false, nil) {
			if err != nil {
				return err
			}
			shape, err := shapes.Of(&p.Row)
			if err != nil {
				return err
			}
			for _, old := range retraction.AppendReadings(nil, p.Time, shape, p.Values) {
				want = append(want, old.Mark(), old.Series.MarkValue(p.Time-ahead.Milliseconds(), old.Value))
			}
		}
		_, err = r.RedateAndRetract(start, wrong, wrong, end, ahead.Milliseconds(), b)
		return err
	})
	s.do(func(r *Recorder, _ *wire.Batch) error {
		return wire.Walk(r.keeper.State, r.keeper.Shard, wire.ClassRetraction, nil, nil, true, func(key, value []byte) (_ bool, err error) {
			last, err = retraction.Parse(key, value)
			return false, err
		})
	})
	if len(want) < 4 || last.Kind != retraction.Redated || !slices.Equal(last.Marks, want) {
		t.Errorf("the last entry is %+v, want the marks %v", last, want)
	}
}

func TestRedatedMeasurementsMakeNewOnesCheapAgain(t *testing.T) {
	const ahead = 200 * 24 * time.Hour
	s := newStation(t)
	s.send(start, 1, 1, 0)
	s.send(start.Add(ahead), 3000, 1, time.Millisecond) // the first will clash with the one above
	s.mark.OwnFrom = s.mark.Last + 1                    // as after a decoder service's results, or a move
	for more := true; more; {
		s.do(func(r *Recorder, b *wire.Batch) (err error) {
			more, err = r.Redate(start.Add(ahead/2).UnixMilli(), start.Add(ahead).UnixMilli(), end, ahead.Milliseconds(), b)
			return err
		})
	}
	s.FailReads(errors.New("the store was read"))
	s.send(start.Add(time.Minute), 1, 1, 0)
	s.FailReads(nil)
	for i, p := range s.expect(3002, 2, 3)[1:3001] {
		if p.Time != start.UnixMilli()+int64(i) || p.Values[0] != series.Int(int64(i)) {
			t.Fatalf("measurement %d is %+v", i, p)
		}
	}
}
