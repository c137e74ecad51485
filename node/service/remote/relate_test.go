package remote

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// TestRelationsOverNodes: two objects that want each other for a child at once, at two
// nodes, never both get it, and answers that are lost leave no half of a relation.
func TestRelationsOverNodes(t *testing.T) {
	inTime(t, func(w *world) {
		var calls atomic.Int32
		w.set(func(ids.Node, byte, []byte) (before, behind bool) { return false, calls.Add(1)%7 == 3 })
		made := 0
		make := func(n *node) ids.Object {
			made++
			m, err := n.backend.CreateObject(background, platform.ObjectChange{}, api.NewIdempotencyKey("", fmt.Sprint(made), nil))
			if err != nil {
				t.Fatal(err)
			}
			return m.ID
		}
		for range 50 {
			a, b := make(w.nodes[0]), make(w.nodes[1])
			var both sync.WaitGroup
			var errs [2]error
			both.Go(func() { errs[0] = w.nodes[1].backend.AddChild(background, a, platform.ChildAssets, b) })
			both.Go(func() { errs[1] = w.nodes[2].backend.AddChild(background, b, platform.ChildDevices, a) })
			both.Wait()
			related := 0
			for _, err := range errs {
				if err == nil {
					related++
				} else if !errors.Is(err, api.ErrConflict) {
					t.Fatal(err)
				}
			}
			if related > 1 || w.Count(wire.ClassRelation) != 2*related {
				t.Fatalf("%d relations, %d ends", related, w.Count(wire.ClassRelation))
			}
			for _, id := range []ids.Object{a, b} {
				if err := w.nodes[2].backend.DeleteObject(background, id, api.Cascade{}); err != nil {
					t.Fatal(err)
				}
			}
			if left := w.Count(wire.ClassRelation) + w.Count(wire.ClassObject); left != 0 {
				t.Fatalf("%d records are left", left)
			}
		}
		// Groups are the same ones wherever they are asked for.
		var groups []ids.Object
		for _, n := range w.nodes {
			g, err := n.fleet.EnsureGroup(background, "a/b")
			if err != nil {
				t.Fatal(err)
			}
			groups = append(groups, g)
		}
		if len(slices.Compact(groups)) != 1 {
			t.Errorf("%v", groups)
		}
	})
}
