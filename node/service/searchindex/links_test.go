package searchindex

import (
	"slices"
	"testing"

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
	table, err := table.relinked(&store, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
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
