package fleettest_test

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/fleet/fleettest"
)

func TestACascadeDeletesExactlyItsPlan(t *testing.T) {
	b := fleettest.New(t).Backend("management")
	create := func(name string, parents ...ids.Object) ids.Object {
		t.Helper()
		m, err := b.CreateObject(t.Context(), platform.ObjectChange{Name: &name}, api.IdempotencyKey{})
		for _, parent := range parents {
			err = cmp.Or(err, b.AddChild(t.Context(), parent, platform.ChildAssets, m.ID))
		}
		if err != nil {
			t.Fatal(err)
		}
		return m.ID
	}
	top := create("top")
	middle := create("middle", top)
	create("below both", top, middle)
	shared := create("shared", middle, create("other"))

	c := api.Cascade{Children: true, Planned: map[ids.Object]bool{}}
	objects, err := b.PlanDeletion(t.Context(), []ids.Object{top}, c)
	var names []string
	for _, o := range objects {
		c.Planned[o.ID] = true
		names = append(names, o.Name)
	}
	slices.Sort(names)
	if err != nil || !slices.Equal(names, []string{"below both", "middle", "top"}) {
		t.Fatalf("the plan has %q: %v", names, err)
	}

	late := create("late", middle)
	if err := b.DeleteObject(t.Context(), top, c); err != nil {
		t.Fatal(err)
	}
	for _, id := range slices.AppendSeq([]ids.Object{shared, late}, maps.Keys(c.Planned)) {
		m, err := b.Object(t.Context(), id)
		if errors.Is(err, api.ErrNotFound) != c.Planned[id] {
			t.Errorf("the object %s %q is planned: %t, and reading it gives: %v", id, m.Name, c.Planned[id], err)
		}
	}
}
