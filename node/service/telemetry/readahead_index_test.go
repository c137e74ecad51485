package telemetry

import (
	"errors"
	"slices"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func keyAt(ms int64) series.Key { return series.Key{Device: 1, Time: ms} }

func commitRow(x *ReadAheadIndex, tenant series.Tenant, ms int64) {
	var b wire.Batch
	b.Put(wire.ClassMeasurement, keyAt(ms).Append(nil, tenant), nil)
	x.Wrote([]wire.ShardBatch{{Batch: &b}})
}

func TestLongListTakesFewScans(t *testing.T) {
	const total, page = 60_000, 1000
	x, scans := NewReadAheadIndex(32), 0
	q := ReadAheadQuery{Before: series.Key{Time: total + 1}, Need: page}
	for q.After.Time < total {
		keys, err := x.Next(0, q, func(add func(series.Key) int64) error {
			scans++
			for i := range int64(total) {
				add(keyAt(1 + i*7919%total))
			}
			return nil
		})
		if err != nil || len(keys.List) > x.maxKeys || keys.List[page-1] != keyAt(q.After.Time+page) {
			t.Fatalf("wrong keys after %v: %v", q.After, err)
		}
		q.After = keys.List[page-1]
	}
	if scans != 4 {
		t.Errorf("%d scans, want one each for 4096, 16384 and 32768 keys, and one for the rest", scans)
	}
}

func TestCommitsDuringAndAfterTheScanAreAdded(t *testing.T) {
	x, q := NewReadAheadIndex(1), ReadAheadQuery{After: keyAt(10), Before: keyAt(20), Need: 5}
	broken := errors.New("the disk is broken")
	fail := func(func(series.Key) int64) error { return broken }
	if _, err := x.Next(0, q, fail); !errors.Is(err, broken) {
		t.Fatal(err)
	}
	if _, err := x.Next(0, q, func(func(series.Key) int64) error { commitRow(x, 0, 15); return nil }); err != nil {
		t.Fatal(err)
	}
	for _, ms := range []int64{10, 12, 15, 20} {
		commitRow(x, 0, ms)
	}
	commitRow(x, 1, 13)
	if keys, err := x.Next(0, q, fail); err != nil || !slices.Equal(keys.List, []series.Key{keyAt(12), keyAt(15)}) {
		t.Errorf("%v, %v", keys, err)
	}
}

func TestStretchesAreLimitedAndExpire(t *testing.T) {
	for x, want := range map[*ReadAheadIndex]int{NewReadAheadIndex(1): maxStretches, NewReadAheadIndex(1024): maxLongLists} {
		for tenant := range series.Tenant(100) {
			if _, err := x.Next(0, ReadAheadQuery{ReadAheadList: ReadAheadList{Tenant: tenant}, Before: keyAt(9)}, func(func(series.Key) int64) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
		s := &x.shards[0]
		if len(s.stretches) != want {
			t.Errorf("%d stretches, want %d", len(s.stretches), want)
		}
		s.stretches[0].used = time.Now().Add(-2 * maxIdle)
		if commitRow(x, 0, 1); len(s.stretches) >= want {
			t.Error("the idle stretch was kept")
		}
	}
}
