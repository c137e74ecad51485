package searchindex

import (
	"slices"
	"testing"
	"testing/synctest"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/service/groups"
)

func TestMembershipsAreFoundFromBothSides(t *testing.T) {
	groupsOf := func(id ids.Object) (list []ids.Object) { // its divisors up to 12
		for group := ids.Object(2); group <= 12; group++ {
			if id%group == 0 {
				list = append(list, group)
			}
		}
		return list
	}
	var store storetest.Store
	table := &Table{}
	for id := ids.Object(1); id < 500; id++ {
		if id%50 < 40 { // the other members are not devices
			table.rows = append(table.rows, row{id: id.Endpoint()})
		}
		for _, group := range groupsOf(id) {
			store.Put(0, wire.ClassRelation, groups.Link{Object: id, Relation: platform.AssetParents, Other: group}.Key(), nil)
		}
	}
	links, err := linkReader(&store, 0)(nil, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	table.links = links
	for _, wanted := range [][]ids.Object{nil, {13}, {2}, {12}, {7, 3, 9}} {
		var got, want []ids.Object
		for e := range table.All() {
			if !slices.Equal(e.Groups(), groupsOf(e.ID())) {
				t.Fatalf("device %d is in the groups %v", e.ID(), e.Groups())
			}
			if slices.ContainsFunc(e.Groups(), func(g ids.Object) bool { return slices.Contains(wanted, g) }) {
				want = append(want, e.ID())
			}
		}
		for e := range table.InGroups(wanted) {
			got = append(got, e.ID())
			if !slices.Equal(e.Groups(), groupsOf(e.ID())) {
				t.Fatalf("member %d is in the groups %v", e.ID(), e.Groups())
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the groups %v have the members %v, want %v", wanted, got, want)
		}
	}
}

func TestAChangedMembershipDoesNotCostAPassOverTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := keepShard(t, t.TempDir())
		key := func(device, group ids.Object) []byte {
			return groups.Link{Object: device, Relation: platform.AssetParents, Other: group}.Key()
		}
		var all wire.Batch
		for device := ids.Object(1); device <= 1000; device++ {
			all.Put(wire.ClassRelation, key(device, 5000), nil)
		}
		var added, removed, dropped wire.Batch
		added.Put(wire.ClassRelation, key(7, 5001), nil)
		removed.Delete(wire.ClassRelation, key(7, 5000))
		groups.Drop(&dropped, 7)
		for i, c := range []struct {
			batch *wire.Batch
			want  []ids.Object
		}{{&all, []ids.Object{5000}}, {&added, []ids.Object{5000, 5001}}, {&removed, []ids.Object{5001}}, {&dropped, nil}} {
			k.commit(c.batch)
			k.scanned.Store(0)
			table, err := k.Texts(t.Context(), 0, true)
			if err != nil {
				t.Fatal(err)
			}
			cursor := Cursor{Table: table}
			if got := cursor.Find(7).Groups(); !slices.Equal(got, c.want) || len(table.links) != 999+len(c.want) {
				t.Errorf("step %d: the groups are %v, want %v, and the table has %d memberships", i, got, c.want, len(table.links))
			}
			if scanned := int(k.scanned.Load()); i > 0 && scanned > len(c.want) {
				t.Errorf("step %d has read %d records", i, scanned)
			}
		}
	})
}
