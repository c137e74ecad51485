package historyimport

import (
	"cmp"
	"math"
	"slices"
	"testing"

	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
)

func TestTheSorterIsStable(t *testing.T) {
	random := seedtest.Rand(t)
	service := New(Options{Dir: t.TempDir(), HasRoom: func(int64) bool { return true }})
	huge, _ := series.Float(-1.2345678e300)
	values := []series.Number{series.Int(0), series.Int(math.MinInt64), series.Uint(math.MaxUint64), huge}
	for _, c := range []struct{ readings, runLength int }{{0, 5}, {1, 5}, {10, 5}, {300, 1}, {3000, 77}, {30_000, 20_000}} {
		file, err := service.newTempFile()
		if err != nil {
			t.Fatal(err)
		}
		defer file.discard()
		s := sorter{file: file, runLength: c.runLength}
		var want, got []reading
		for range c.readings {
			index := deviceKey(random.IntN(20))
			want = append(want, reading{
				device: index%3<<46 | index, time: []int64{0, random.Int64N(9), series.MaxTime}[random.IntN(3)],
				row: random.Uint32(), kind: random.Uint32N(maxKinds), value: values[random.IntN(len(values))],
				deviceTime: []int64{0, series.MaxTime}[random.IntN(2)],
			})
			err = cmp.Or(err, s.add(want[len(want)-1]))
		}
		err = cmp.Or(err, s.finish(), s.each(func(r *reading) error {
			got = append(got, *r)
			return nil
		}))
		slices.SortStableFunc(want, func(a, b reading) int { return cmp.Or(cmp.Compare(a.device, b.device), cmp.Compare(a.time, b.time)) })
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%+v: the %d sorted readings are wrong: %v", c, len(got), err)
		}
	}
}
