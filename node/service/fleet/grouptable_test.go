package fleet

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/scope"
	"dormouse/node/service/groups"
	"dormouse/persistence/store"
)

func (n *node) mustEnsureGroup(t testing.TB, path string) ids.Object {
	t.Helper()
	id, err := n.EnsureGroup(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestGroupsWithTheSameNameAreCountedApart(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		all, ctx := n.addVariedDevices(), t.Context()
		north, south := n.mustEnsureGroup(t, "North/Harbour"), n.mustEnsureGroup(t, "South/Harbour")
		for i, group := range []ids.Object{north, north, south} {
			if err := n.AddChild(ctx, group, platform.ChildAssets, all[i].Object()); err != nil {
				t.Fatal(err)
			}
		}
		query := groups.TableQuery{Depth: groups.AllLevels, Size: 10, WithCounts: true}

		table, err := n.GroupTable(ctx, query)
		got := ""
		for _, row := range table.Groups {
			got += fmt.Sprintf("%s %d; ", row.Path, row.Devices)
		}
		if want := "North 2; North/Harbour 2; South 1; South/Harbour 1; "; err != nil || got != want {
			t.Errorf("%s%v; want %s", got, err, want)
		}
		census, err := n.Census(ctx, search.Search{})
		if byID := census.By[search.GroupIDKey]; err != nil || byID[north.String()] != 2 || byID[south.String()] != 1 {
			t.Errorf("the census is %v, %v", census.By, err)
		}
		if found := n.findNames(t, "groupid:"+south.String(), 10); len(found) != 1 {
			t.Errorf("groupid: finds %v", found)
		}
		query.Parent = all[0].Object()
		if _, err := n.GroupTable(ctx, query); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("the table below a device: %v", err)
		}
	})
}

func TestMembersDigestCoversEveryMemberOfEverySubgroup(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := t.Context()
		north := n.mustEnsureGroup(t, "North")
		pier := n.mustEnsureGroup(t, "North/Harbour/Pier")
		south := n.mustEnsureGroup(t, "South")
		var things []ids.Object
		for i := range groups.MaxShown + 52 {
			things = append(things, thing(t, n.Fleet, fmt.Sprint("hydrant ", i)))
		}
		slices.Sort(things)
		members := things[:len(things)-2]
		for _, id := range members {
			noFault(t, n.AddChild(ctx, pier, platform.ChildAssets, id))
		}
		leaver := members[len(members)-1]
		newcomer := things[len(things)-2]
		halfJoined := groups.Link{Object: pier, Relation: platform.ChildAssets, Other: things[len(things)-1]}
		n.put(n.env.Shards.OfObject(pier), wire.ClassRelation, halfJoined.Key(), groups.Stamp(1).Append(nil))

		digests := func() (byParent [3]string) {
			for i, parent := range []ids.Object{0, north, south} {
				table, err := n.GroupTable(ctx, groups.TableQuery{Parent: parent, Depth: 1, Size: 1, WithDigest: true})
				noFault(t, err)
				byParent[i] = table.MembersDigest
			}
			return byParent
		}
		add := func(group, member ids.Object) { noFault(t, n.AddChild(ctx, group, platform.ChildAssets, member)) }
		for _, step := range []struct {
			name    string
			do      func()
			changes [3]bool // the digests of all groups, of North and of South
		}{
			{"a member is added again", func() { add(pier, leaver) }, [3]bool{}},
			{"the last member is replaced", func() {
				noFault(t, n.RemoveChild(ctx, pier, platform.ChildAssets, leaver))
				add(pier, newcomer)
			}, [3]bool{true, true, false}},
			{"an interrupted addition is repeated", func() { add(pier, halfJoined.Other) }, [3]bool{true, true, false}},
			{"a group gets a second parent", func() { add(south, pier) }, [3]bool{true, false, true}},
			{"an empty group appears", func() { n.mustEnsureGroup(t, "West") }, [3]bool{true, false, false}},
		} {
			before := digests()
			step.do()
			for i, after := range digests() {
				if (after != before[i]) != step.changes[i] {
					t.Errorf("%s: digest %d was %q, and is now %q", step.name, i, before[i], after)
				}
			}
		}
	})
}

func TestInvalidPathCreatesNoGroup(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for _, path := range []string{"", "/", "North/ /Pier", "a/b/c/d/e/f/g/h/i/j/k/l/m/n/o/p/q"} {
			if _, err := n.EnsureGroupBelow(t.Context(), 0, path); !errors.Is(err, api.ErrUnprocessable) {
				t.Errorf("%q: %v", path, err)
			}
		}
		if _, err := n.EnsureGroupBelow(t.Context(), 7, "Pier"); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a group below a missing parent: %v", err)
		}
		if created := n.count(wire.ClassObject); created != 0 {
			t.Errorf("%d groups were created", created)
		}
	})
}

// deviceReadCounter is a store that counts the reads of device registrations.
type deviceReadCounter struct {
	wire.Reader
	reads int
}

func (c *deviceReadCounter) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	if class == wire.ClassRegistration {
		c.reads++
	}
	return c.Reader.Get(shard, class, key, dst)
}

func (c *deviceReadCounter) Scan(
	shard ids.Shard, class wire.Class, from, to []byte, reverse bool, visit func(key, value []byte) bool,
) error {
	if class == wire.ClassRegistration {
		c.reads++
	}
	return c.Reader.Scan(shard, class, from, to, reverse, visit)
}

func TestLoadingGroupsReadsNoDevices(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for i := range 3000 { // more than a stream reads from one shard at once
			id := n.device(fmt.Sprint("meter-", i), func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = "acme" })
			n.put(n.env.Shards.Of(id), wire.ClassOwned, id.Object().Append(wire.OwnedPrefix("acme", wire.ClassObject)), nil)
		}
		sizes := map[string]int{"": 5, "acme": 40, "other": 20}
		for tenant, streets := range sizes {
			for i := range streets {
				if _, err := n.In(tenant).EnsureGroup(t.Context(), fmt.Sprint("North/Street ", i)); err != nil {
					t.Fatal(err)
				}
			}
		}
		for tenant, streets := range sizes {
			f, counter := n.In(tenant), &deviceReadCounter{Reader: n}
			f.state = counter
			tree, err := f.loadGroupTree(t.Context())
			rows := tree.arranged().Table(groups.TableQuery{Depth: 1, Size: 100}, nil).Groups
			if err != nil || len(rows) != 1 || rows[0].Subgroups != streets || counter.reads > 0 {
				t.Errorf("%q has the groups %+v after %d reads of devices: %v", tenant, rows, counter.reads, err)
			}
		}
	})
}

// BenchmarkGroupTable measures the table of FLEET devices, which are spread over GROUPS_OF_FLEET streets in ten
// districts. The limited user sees one district.
func BenchmarkGroupTable(b *testing.B) {
	devices, _ := strconv.Atoi(cmp.Or(os.Getenv("FLEET"), "10000"))
	groupIDs, _ := strconv.Atoi(cmp.Or(os.Getenv("GROUPS_OF_FLEET"), "100"))
	n, ctx := newNode(), b.Context()
	var streets []ids.Object
	for i := range groupIDs {
		streets = append(streets, n.mustEnsureGroup(b, fmt.Sprintf("District %d/Street %d", i%10, i)))
	}
	district := n.mustEnsureGroup(b, "District 0")
	n.addManyDevices(b, devices)
	n.storeGroups(b, devices, streets)
	n.useTables()

	inDistrict, err := n.GroupWithSubgroups(ctx, district)
	if err != nil {
		b.Fatal(err)
	}
	limited, err := scope.Narrow(scope.New(inDistrict), n.Fleet)
	if err != nil {
		b.Fatal(err)
	}
	read := func(b *testing.B, f *Fleet, withCounts bool) groups.Table {
		table, err := f.GroupTable(ctx, groups.TableQuery{Depth: groups.AutoDepth, Size: 200, WithCounts: withCounts})
		if err != nil {
			b.Fatal(err)
		}
		return table
	}
	for !read(b, n.Fleet, true).None() { // until the device tables are built
	}
	b.Logf("the first district has %d of %d devices", read(b, limited, true).Groups[0].Devices, devices)
	runWithCPUTime(b, "all", func(b *testing.B) { read(b, n.Fleet, true) })
	runWithCPUTime(b, "without-counts", func(b *testing.B) { read(b, n.Fleet, false) })
	runWithCPUTime(b, "digest", func(b *testing.B) {
		_, err := n.GroupTable(ctx, groups.TableQuery{Depth: 1, Size: 1, WithDigest: true})
		if err != nil {
			b.Fatal(err)
		}
	})
	runWithCPUTime(b, "limited", func(b *testing.B) { n.groupTrees.trees = nil; read(b, limited, true) })
}

// storeGroups copies the groups from memory to the store that addManyDevices has opened, and assigns the devices to
// the given groups in turn.
func (n *node) storeGroups(b *testing.B, devices int, groupIDs []ids.Object) {
	batches := make([]wire.ShardBatch, shards)
	for shard := range batches {
		batch := &wire.Batch{}
		batches[shard] = wire.ShardBatch{Shard: ids.Shard(shard), Batch: batch}
		for _, class := range []wire.Class{wire.ClassObject, wire.ClassRelation} {
			copyRecord := func(key, value []byte) bool { batch.Put(class, key, value); return true }
			if err := n.Store.Scan(ids.Shard(shard), class, nil, nil, false, copyRecord); err != nil {
				b.Fatal(err)
			}
		}
	}
	for i := range devices {
		device := n.env.Key.Endpoint(fmt.Sprintf("urn:imei:35693803%07d", i)).Object()
		up := groups.Link{Object: device, Relation: platform.AssetParents, Other: groupIDs[i%len(groupIDs)]}
		for _, l := range []groups.Link{up, up.Reverse()} {
			batches[n.env.Shards.OfObject(l.Object)].Batch.Put(wire.ClassRelation, l.Key(), groups.Stamp(1).Append(nil))
		}
		if i%10_000 != 0 && i != devices-1 {
			continue
		}
		if err := n.env.State.(*store.Store).Commit(batches, false); err != nil {
			b.Fatal(err)
		}
		for shard := range batches {
			batches[shard].Batch = &wire.Batch{}
		}
	}
}
