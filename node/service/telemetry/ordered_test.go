package telemetry

import (
	"math/rand/v2"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// A list has the first keys of all, whatever their order within a span, and though those that
// are beyond are not even added.
func TestOrdered(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 1))
		o := ordered[position]{limit: 1 + r.IntN(100), revert: seed%2 == 1}
		var all []position
		for span := range int64(4) {
			if o.revert {
				span = 3 - span
			}
			for range r.IntN(5000) {
				k := position{series.Key{Device: ids.Object(r.Uint64N(9)), Time: span*1000 + r.Int64N(1000), N: uint16(r.UintN(3))}, 1 + r.Int64N(2)}
				all = append(all, k)
				if !o.beyond(k) {
					o.add(k, k)
				}
			}
			o.end()
		}
		slices.SortFunc(all, func(a, b position) int { return compare(a, b, o.revert) })
		all = slices.Compact(all)
		if want := all[:min(o.limit, len(all))]; !slices.Equal(o.items, want) {
			t.Errorf("seed %d: %d items, want %d: %v, want %v", seed, len(o.items), len(want), o.items, want)
		}
	}
}
