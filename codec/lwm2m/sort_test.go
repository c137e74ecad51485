package lwm2m

import (
	"slices"
	"testing"

	"dormouse/internal/testkit/seedtest"
)

// Many nodes are sorted another way than few, with the same result.
func TestSortManyNodes(t *testing.T) {
	stamps := []Stamp{0, -5, 5, RelativeBelow, RelativeBelow + 1}
	random := seedtest.Rand(t)
	for range 50 {
		few := make([]Node, random.IntN(256))
		for i := range few {
			var p Path
			for range random.IntN(5) {
				p = p.Child([]uint16{0, 1, MaxID}[random.IntN(3)])
			}
			few[i] = Node{Path: p, Value: Integer(int64(i)), At: stamps[random.IntN(len(stamps))]}
		}
		many := slices.Clone(few)
		SortNodes(few)
		if sortMany(many); !slices.Equal(many, few) {
			t.Fatalf("the order is %v, want %v", many, few)
		}
	}
}
