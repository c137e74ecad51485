package shell

import (
	"testing"

	"dormouse/codec/ids"
)

func TestTheTableOfCellsFollowsTheirNumber(t *testing.T) {
	const handles, perHandle = 1000, 3
	var p places
	idOf := func(i int) ids.Endpoint { return ids.Endpoint(i/perHandle*7)<<32 | ids.Endpoint(i) }
	for i := range handles * perHandle {
		p.add(&cell{id: idOf(i)})
	}
	for i := range handles * perHandle {
		siblings := 0
		for c := p.first(idOf(i).Handle()); c != nil; c = c.sibling() {
			siblings++
		}
		if c := p.find(idOf(i)); c == nil || c.id != idOf(i) || siblings != perHandle {
			t.Fatalf("cell %d is found as %v, among %d with its handle", i, c, siblings)
		}
	}

	kept := idOf(100)
	visits := 0
	p.each(func(c *cell) {
		visits++
		if c.id != kept {
			p.remove(c)
		}
	})
	if visits != handles*perHandle || p.count != 1 || p.find(kept) == nil || p.find(idOf(99)) != nil {
		t.Errorf("%d cells were visited, and %d remain", visits, p.count)
	}
	if len(p.buckets) != leastBuckets {
		t.Errorf("one cell has %d buckets, want %d", len(p.buckets), leastBuckets)
	}
}
