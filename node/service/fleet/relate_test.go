package fleet

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

func thing(t *testing.T, f *Fleet, name string) ids.Object {
	t.Helper()
	m, err := f.CreateObject(t.Context(), platform.ObjectChange{Name: &name}, api.IdempotencyKey{})
	noFault(t, err)
	return m.ID
}

func listed(t *testing.T, f *Fleet, parameters string) (list []ids.Object) {
	t.Helper()
	found, err := f.Objects(t.Context(), selected(t, parameters), api.Page{Size: 100})
	noFault(t, err)
	for _, m := range found.Items {
		list = append(list, m.ID)
	}
	return list
}

func wantIDs(t *testing.T, what string, got []ids.Object, want ...ids.Object) {
	t.Helper()
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// TestRelations: a plant with a hall, a device in the hall, and what queries say of them.
func TestRelations(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		plant, hall, other := thing(t, n.Fleet, "plant"), thing(t, n.Fleet, "hall"), thing(t, n.Fleet, "other")
		device := n.device("d", nil).Object()
		add := func(parent ids.Object, r platform.Relation, child ids.Object) {
			t.Helper()
			for range 2 { // the second time changes nothing
				noFault(t, n.AddChild(t.Context(), parent, r, child))
			}
		}
		add(plant, platform.ChildAssets, hall)
		add(hall, platform.ChildAssets, device)
		add(device, platform.ChildAdditions, other)
		for _, up := range [][2]ids.Object{{device, plant}, {other, plant}, {hall, hall}} {
			if err := n.AddChild(t.Context(), up[0], platform.ChildDevices, up[1]); !errors.Is(err, api.ErrConflict) {
				t.Errorf("a circle: %v", err)
			}
		}
		before, err := n.Object(t.Context(), plant)
		noFault(t, err)
		if err := n.AddChild(t.Context(), plant, platform.ChildAssets, 77); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a child that there is not: %v", err)
		}
		if after, err := n.Object(t.Context(), plant); err != nil || !slices.Equal(after.References[platform.ChildAssets], before.References[platform.ChildAssets]) {
			t.Errorf("a refused child left a reference: %v, %v", after.References, err)
		}
		wantIDs(t, "roots", listed(t, n.Fleet, "onlyRoots=true"), plant)
		wantIDs(t, "in the plant", listed(t, n.Fleet, fmt.Sprintf("query=bygroupid(%s)", plant)), hall)
		wantIDs(t, "additions of the device", listed(t, n.Fleet, fmt.Sprintf("query=bygroupid(%s)", device)), other)
		wantIDs(t, "anywhere in it", listed(t, n.Fleet, fmt.Sprintf("query=isinhierarchyof(%s)", plant)), plant, hall, device)
		wantIDs(t, "parents of the device", listed(t, n.Fleet, "childAssetId="+device.String()), hall)
		wantIDs(t, "other parents of the device", listed(t, n.Fleet, "childDeviceId="+device.String()))
		m, err := n.Object(t.Context(), device)
		if err != nil || !slices.Equal(m.References[platform.AssetParents], []platform.Reference{{ID: hall}}) || !slices.Equal(m.References[platform.ChildAdditions], []platform.Reference{{ID: other}}) {
			t.Errorf("%+v, %v", m.References, err)
		}

		noFault(t, n.RemoveChild(t.Context(), hall, platform.ChildAssets, device))
		if err := n.RemoveChild(t.Context(), hall, platform.ChildAssets, device); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("removed twice: %v", err)
		}
		add(plant, platform.ChildDevices, device)
		noFault(t, n.DeleteObject(t.Context(), plant, api.Cascade{}))
		wantIDs(t, "roots without the plant", listed(t, n.Fleet, "onlyRoots=true"), hall, device)
		noFault(t, n.DeleteObject(t.Context(), device, api.Cascade{Children: true}))
		wantIDs(t, "what is left", listed(t, n.Fleet, ""), hall)
		if left := n.count(wire.ClassRelation); left != 0 {
			t.Errorf("%d ends of relations are left", left)
		}
	})
}

// TestCascade takes children along that have no other parent, or all.
func TestCascade(t *testing.T) {
	for _, force := range []bool{false, true} {
		inTime(t, func(t *testing.T, n *node) {
			top, other := thing(t, n.Fleet, "top"), thing(t, n.Fleet, "other")
			var shared ids.Object
			for i := range 30 {
				child, below := thing(t, n.Fleet, "child"), thing(t, n.Fleet, "below")
				noFault(t, n.AddChild(t.Context(), top, platform.ChildAssets, child))
				noFault(t, n.AddChild(t.Context(), child, platform.ChildDevices, below))
				if i == 7 {
					shared = below
					noFault(t, n.AddChild(t.Context(), other, platform.ChildAssets, below))
				}
			}
			noFault(t, n.DeleteObject(t.Context(), top, api.Cascade{Children: true, Force: force}))
			want := []ids.Object{other}
			if !force {
				want = append(want, shared)
			}
			wantIDs(t, "what is left", listed(t, n.Fleet, ""), want...)
		})
	}
}

// TestRelatedPages: a list by cursor and by number, with an end that names no child.
func TestRelatedPages(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		top := thing(t, n.Fleet, "top")
		var children []ids.Object
		for i := range 25 {
			child := thing(t, n.Fleet, fmt.Sprint(i))
			noFault(t, n.AddChild(t.Context(), top, platform.ChildAssets, child))
			children = append(children, child)
		}
		slices.Sort(children)
		for _, total := range []bool{false, true} {
			var byCursor, byNumber []ids.Object
			for p := (api.Page{Size: 10, Total: total}); ; {
				list, err := n.Related(t.Context(), top, platform.ChildAssets, p)
				noFault(t, err)
				for _, m := range list.Items {
					byCursor = append(byCursor, m.ID)
				}
				if total && list.Total != 25 {
					t.Errorf("%d of 25", list.Total)
				}
				if p.Cursor = list.Cursor; p.Cursor == "" {
					break
				}
			}
			for number := range int64(3) {
				list, err := n.Related(t.Context(), top, platform.ChildAssets, api.Page{Size: 10, Skip: 10 * number, Total: total})
				noFault(t, err)
				for _, m := range list.Items {
					byNumber = append(byNumber, m.ID)
				}
			}
			wantIDs(t, "by cursor", byCursor, children...)
			wantIDs(t, "by number", byNumber, children...)
		}
		stranger := groups.Link{Object: top, Relation: platform.ChildAssets, Other: thing(t, n.Fleet, "stranger")}
		_, err := relate.Call(t.Context(), n.Fleet, relateArgs{linkArgs: linkArgs{stranger, groups.NewStamp(time.Now(), 0)}})
		noFault(t, err)
		list, err := n.Related(t.Context(), top, platform.ChildAssets, api.Page{Size: 100})
		if err != nil || len(list.Items) != 25 {
			t.Errorf("%d children, %v", len(list.Items), err)
		}
	})
}

// TestUnreadIsNotGone: what is related to an object that is gone is removed, so an object
// that could not be read must not look like one.
func TestUnreadIsNotGone(t *testing.T) {
	n := newNode()
	top, child := thing(t, n.Fleet, "top"), thing(t, n.Fleet, "child")
	n.FailReads(errBroken)
	_, relating := relate.Call(t.Context(), n.Fleet, relateArgs{linkArgs: linkArgs{groups.Link{Object: top, Relation: platform.ChildAssets, Other: child}, groups.NewStamp(time.Now(), 0)}})
	_, related := n.Related(t.Context(), top, platform.ChildAssets, api.Page{Size: 1})
	_, externalIDs := n.ExternalIDs(t.Context(), top)
	name := giveName.Do(t.Context(), n.Fleet, namedArgs{Name{ExternalID: platform.ExternalID{Type: "a", ID: "b", Object: top}}})
	for what, err := range map[string]error{"relate": relating, "Related": related, "ExternalIDs": externalIDs, "giveName": name} {
		if !errors.Is(err, errBroken) || errors.Is(err, api.ErrNotFound) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// TestSweepMendsRelations: after whatever crash both ends say the same, and what counts is
// the child's.
func TestSweepMendsRelations(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		fleet := n.In("t1")
		parent, child, gone := thing(t, fleet, "parent"), thing(t, fleet, "child"), thing(t, fleet, "gone")
		link := func(parent, child ids.Object) groups.Link {
			return groups.Link{Object: parent, Relation: platform.ChildAssets, Other: child}
		}
		put := func(l groups.Link, s groups.Stamp) {
			n.put(n.env.Shards.OfObject(l.Object), wire.ClassRelation, l.Key(), s.Append(nil))
		}
		sweep := func() {
			for range 2 { // an end of what is gone may be seen before the other one
				for shard := range ids.Shard(shards) {
					noFault(t, n.sweepRelations(t.Context(), n.at(shard)))
				}
			}
		}
		s := groups.NewStamp(time.Now(), 1)
		put(link(parent, child).Reverse(), s) // its parent forgot
		put(link(child, parent), s)           // never came to be
		put(link(parent, gone), s)
		put(link(parent, gone).Reverse(), s)
		noFault(t, removeObject.Do(t.Context(), fleet, objectArgs{ID: gone}))
		put(link(parent, gone).Reverse(), s) // the node died before it went
		before := n.count(wire.ClassRelation)
		if sweep(); n.count(wire.ClassRelation) != before {
			t.Error("relations were swept that may yet be made")
		}
		pass(time.Hour)
		sweep()
		there, err := n.graph().Stamp(link(parent, child))
		if err != nil || there != s || n.count(wire.ClassRelation) != 2 {
			t.Errorf("%d ends, %v, %v", n.count(wire.ClassRelation), there, err)
		}
	})
}

func TestEnsureGroup(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		byHand, err := n.CreateObject(t.Context(), change(t, `{"name":"it's * \\ here","c8y_IsDeviceGroup":{}}`), api.IdempotencyKey{})
		noFault(t, err)
		if got, err := n.EnsureGroup(t.Context(), `it's * \ here`); err != nil || got != byHand.ID {
			t.Errorf("%s, %v; want %s", got, err, byHand.ID)
		}
		var all sync.WaitGroup
		found := make([]ids.Object, 20)
		for i := range found {
			all.Go(func() {
				var err error
				if found[i], err = n.EnsureGroup(t.Context(), "/a/b/c"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if len(slices.Compact(found)) != 1 || n.count(wire.ClassObject) != 4 {
			t.Errorf("%v, %d objects", found, n.count(wire.ClassObject))
		}
		c, err := n.Object(t.Context(), found[0])
		if err != nil || c.Name != "c" || c.Type != "c8y_DeviceSubgroup" || len(c.References[platform.AssetParents]) != 1 {
			t.Errorf("%+v, %v", c, err)
		}
		renamed := "renamed"
		_, err = n.UpdateObject(t.Context(), found[0], platform.ObjectChange{Name: &renamed})
		noFault(t, err)
		again, err := n.EnsureGroup(t.Context(), "a/b/c")
		if err != nil || again == found[0] {
			t.Errorf("a group that was renamed is found by its old name: %v", err)
		}
		if theirs, err := n.In("t1").EnsureGroup(t.Context(), "a/b/c"); err != nil || theirs == again {
			t.Errorf("%s is two tenants', %v", theirs, err)
		}
		for _, bad := range []string{"", "//", "a/ /b", "1/2/3/4/5/6/7/8/9/10/11/12/13/14/15/16/17"} {
			if _, err := n.EnsureGroup(t.Context(), bad); !errors.Is(err, api.ErrUnprocessable) {
				t.Errorf("%q: %v", bad, err)
			}
		}
	})
}
