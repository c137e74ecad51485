package history

import (
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
)

// Each call of Remove reads a bounded part of a bucket, and all of them together remove exactly
// what is chosen.
func TestRemoveInBoundedSteps(t *testing.T) {
	suite.Integration(t)
	s, rng := newTenants(t), rand.New(rand.NewPCG(1, 0))
	const count = 5 * maxRead
	var mark Mark
	for _, size := range []int{count - 30, 10, 10, 10} { // the late ones lie between the others
		all := make([]Measurement, size)
		for i := range all {
			all[i] = *temperature(start.Add(time.Duration(rng.IntN(count))*time.Second), rng.Int64N(2), false)
		}
		mark = s.write("", 7, mark, func(r *Recorder) error { _, err := r.MeasureEvery(all, &s.batch); return err })
	}
	from, to := start.Add(time.Hour).UnixMilli(), start.Add((count-3600)*time.Second).UnixMilli()
	chosen := func(p *series.Point) bool { return p.Time >= from && p.Time < to && p.Values[0].String() == "1" }
	want := 0
	for _, p := range read(t, s.place("", 7), begin, end, false) {
		if !chosen(&p) {
			want++
		}
	}
	for behind := from; behind != 0; {
		asked := 0
		s.write("", 7, mark, func(r *Recorder) (err error) {
			behind, err = r.Remove(behind, to, func(p *series.Point, _ *series.Shape) bool { asked++; return chosen(p) }, &s.batch)
			return err
		})
		if asked > maxRead+series.MaxChunk {
			t.Fatalf("one call reads %d measurements", asked)
		}
	}
	left := read(t, s.place("", 7), begin, end, false)
	for i := range left {
		if chosen(&left[i]) {
			t.Fatalf("%+v is left", left[i])
		}
	}
	if len(left) != want {
		t.Errorf("%d measurements are left, want %d", len(left), want)
	}
}
