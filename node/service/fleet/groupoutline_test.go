package fleet

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/groups"
)

// objectReadCounter is a store that counts the reads of objects that are not devices.
type objectReadCounter struct {
	wire.Reader
	reads atomic.Int64
}

func (c *objectReadCounter) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	if class == wire.ClassObject {
		c.reads.Add(1)
	}
	return c.Reader.Get(shard, class, key, dst)
}

func TestGroupTreeIsReadAgainOnlyAfterAChange(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := t.Context()
		counter := &objectReadCounter{Reader: n}
		n.state = counter
		n.env.State = counter
		n.useTables()
		north := n.mustEnsureGroup(t, "North")
		pier := n.mustEnsureGroup(t, "South/Pier")
		for _, step := range []struct {
			name string
			do   func() error
		}{
			{"another tenant's group", func() error { _, err := n.In("acme").EnsureGroup(ctx, "East/Mill"); return err }},
			{"a new group", func() error { _, err := n.EnsureGroup(ctx, "North/Harbour"); return err }},
			{"a new name", func() error {
				_, err := n.UpdateObject(ctx, pier, platform.ObjectChange{Name: new("Quay")})
				return err
			}},
			{"a new parent", func() error { return n.AddChild(ctx, north, platform.ChildAssets, pier) }},
			{"a parent less", func() error { return n.RemoveChild(ctx, north, platform.ChildAssets, pier) }},
		} {
			noFault(t, step.do())
			for _, tenant := range []string{"", "acme"} {
				expectStoredGroupTree(t, n, tenant)
				counter.reads.Store(0)
				_, err := n.In(tenant).loadGroupTree(ctx)
				if err != nil || counter.reads.Load() > 0 {
					t.Errorf("%s: loading the tree again read %d objects: %v", step.name, counter.reads.Load(), err)
				}
			}
		}
	})
}

// expectStoredGroupTree checks that the roster does not change a tenant's group tree, and returns the number of groups.
func expectStoredGroupTree(t *testing.T, n *node, tenant string) int {
	t.Helper()
	got, err := n.In(tenant).loadGroupTree(t.Context())
	noFault(t, err)
	plain := n.In(tenant).request()
	stored, err := plain.listNonDeviceObjects(t.Context(), selected(t, allGroups))
	noFault(t, err)
	want := groupTree{}
	for _, m := range stored {
		want[m.ID] = groupNode{Name: m.Name, Parents: parentGroupIDs(&m), Created: m.Created.UnixMilli()}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the tree of %q has %d groups, and differs from the %d stored ones", tenant, len(got), len(want))
	}
	return len(got)
}

func TestGroupTreeSpansPagesAndTurns(t *testing.T) {
	suite.Integration(t)
	inTime(t, func(t *testing.T, n *node) {
		const count = platform.MaxPageSize + 100
		for i := range count { // most are in one shard, and their names exceed the bytes of a turn
			m := platform.ManagedObject{ID: ids.Object(i+1) << 50, Name: fmt.Sprint(strings.Repeat("x", 200), i), Created: time.Now()}
			m.Fragments = platform.Fragments{{Name: isGroup, Raw: []byte("{}")}}
			n.put(n.env.Shards.OfObject(m.ID), wire.ClassObject, wire.ObjectKey(m.ID), appendObject(nil, &m, ""))
		}
		n.useTables()
		if got := expectStoredGroupTree(t, n, ""); got != count {
			t.Errorf("the tree has %d groups, want %d", got, count)
		}
	})
}

func TestSearchInGroupsVisitsOnlyTheirMembers(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		north := n.mustEnsureGroup(t, "North")
		pier := n.mustEnsureGroup(t, "North/Pier")
		south := n.mustEnsureGroup(t, "South")
		const fleet = 100
		for i := range fleet {
			id := n.device(fmt.Sprint("meter-", i), nil)
			if i < 6 {
				noFault(t, n.AddChild(t.Context(), []ids.Object{north, pier, south}[i%3], platform.ChildAssets, id.Object()))
			}
		}
		n.useTables()
		tree, err := n.GroupTree(t.Context())
		noFault(t, err)
		for _, c := range []struct {
			filter string
			scope  []ids.Object
			visits int
		}{
			{"group:North", nil, 4}, {"group:Pier,South", nil, 4}, {"group:North,Pier", nil, 4}, {"-group:Pier group:South", nil, 2},
			{"group:Nowhere", nil, 0}, {"-group:North", nil, fleet}, {"", []ids.Object{south}, 2}, {"", []ids.Object{}, 0},
		} {
			l := searcher{search: mustParseSearch(t, c.filter), args: &searchRequest{Scope: c.scope}}
			l.scope = scopeOfRequest(c.scope)
			l.args.Groups, err = tree.Resolve(&l.search)
			noFault(t, err)
			visits := 0
			for shard := range ids.Shard(n.env.Shards) {
				table, err := n.roster.Texts(t.Context(), shard, true)
				noFault(t, err)
				for range l.possibleMatches(table) {
					visits++
				}
			}
			if visits != c.visits {
				t.Errorf("%q in the scope %v visits %d devices, want %d", c.filter, c.scope, visits, c.visits)
			}
		}
	})
}

func TestPageOfGroupsCountsOnlyItsPartOfTheTree(t *testing.T) {
	tree := groupTree{1: {Name: "A"}, 2: {Name: "B"}, 3: {Name: "C", Parents: []ids.Object{1}}, 4: {Name: "D", Parents: []ids.Object{2, 3}}}
	for q, want := range map[groups.TableQuery][]ids.Object{
		{Depth: 1, Size: 1}:            {1, 3, 4},
		{Depth: 1, Size: 1, Offset: 1}: {2, 4},
		{Depth: 1, Size: 2}:            {1, 2, 3, 4},
		{Depth: 1, Size: 1, Parent: 3}: {3, 4},
	} {
		page := tree.arranged().Table(q, nil)
		got := slices.Sorted(maps.Keys(tree.countedIn(&page, tree.arranged())))
		if !slices.Equal(got, want) {
			t.Errorf("%+v counts the groups %v, want %v", q, got, want)
		}
	}
}
