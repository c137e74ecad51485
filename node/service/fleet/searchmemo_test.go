package fleet

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
	"dormouse/node/service/groups"
)

// expectRows limits the rows of the in-memory tables that a function visits.
func (f *countedFleet) expectRows(limit int64, search func()) {
	f.t.Helper()
	synctest.Wait()
	before := f.scans.visitedRows.Load()
	search()
	if rows := f.scans.visitedRows.Load() - before; rows > limit {
		f.t.Errorf("%d rows were visited, want at most %d", rows, limit)
	}
}

const rowsOfOneShard = 2 * countedDevices / shards // the shards differ in size

func TestAFirstPageScansOnlyTheChangedTables(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		find := func(typed string, p api.Page) api.Found {
			found, err := f.Find(t.Context(), mustParseSearch(t, typed), p)
			f.check(err)
			return found
		}
		for _, typed := range []string{"", "attr:* sort:id", "attr.a1:x sort:-name"} {
			all := find(typed, api.Page{Size: countedDevices}) // too large to be kept
			expectPages := func() {
				first := find(typed, api.Page{Size: 100})
				isSame := func(a, b api.FoundDevice) bool { return a.ID == b.ID }
				if first.Count != all.Count || first.Cursor == "" || !slices.EqualFunc(first.Devices, all.Devices[:100], isSame) {
					t.Errorf("%q: the first page of %+v differs from the list of %+v", typed, first.Count, all.Count)
				}
			}
			f.expectRows(countedDevices, expectPages)
			f.expectRows(0, expectPages)

			first, err := ids.ParseObject(all.Devices[0].ID)
			f.check(err)
			f.commitFor(first, func(b *wire.Batch, key []byte) { b.Delete(wire.ClassRegistration, key) })
			all.Devices = all.Devices[1:]
			all.Count.Total--
			f.expectRows(rowsOfOneShard, expectPages)
		}
		other, err := f.In("acme").Find(t.Context(), mustParseSearch(t, "attr.a1:x sort:-name"), api.Page{Size: 100})
		if err != nil || other.Count.Total != 0 || len(other.Devices) > 0 {
			t.Errorf("another tenant finds %+v: %v", other.Count, err)
		}
	})
}

func TestGroupsAreCountedOnlyInTheChangedTables(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		region, err := f.EnsureGroup(t.Context(), "A region")
		f.check(err)
		street, err := f.EnsureGroup(t.Context(), "A region/Street")
		f.check(err)
		for _, id := range f.devices[100:300] {
			f.check(f.AddChild(t.Context(), street, platform.ChildAssets, id))
		}
		hasDevices := func(want int64) func() {
			return func() {
				table, err := f.GroupTable(t.Context(), groups.TableQuery{Depth: 1, Size: 3, WithCounts: true})
				f.check(err)
				if first := table.Groups[0]; first.ID != region.String() || first.Devices != want {
					t.Errorf("%s has %d devices, want %d", first.Path, first.Devices, want)
				}
			}
		}
		f.expectRows(countedDevices, hasDevices(200))
		f.expectRows(0, hasDevices(200))

		f.check(f.AddChild(t.Context(), street, platform.ChildAssets, f.devices[300]))
		f.expectRows(100, hasDevices(201))

		f.check(f.AddChild(t.Context(), region, platform.ChildAssets, f.group))
		f.expectRows(countedDevices, hasDevices(201+countedMembers))
	})
}

func TestKeysAreCountedWithoutScanningUnchangedTables(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		addKey := func(id ids.Object, name string) {
			c := endpoint.Credentials{Endpoint: name, Identity: name, Key: []byte("key"), Serial: 1}
			f.commitFor(id, func(b *wire.Batch, key []byte) { b.Put(wire.ClassCredentials, key, c.Append(nil)) })
		}
		hasKeys := func(filter string, want int64) func() {
			return func() {
				status, err := f.Keys().KeyStatus(t.Context(), credentials.RotationSelection{Filter: filter})
				if err != nil || status.Devices != want {
					t.Errorf("%s: %d devices, want %d: %v", filter, status.Devices, want, err)
				}
			}
		}
		addKey(f.devices[0], "meter-0")
		f.expectRows(countedDevices, hasKeys(platform.AllDevices, 1))
		f.expectRows(0, hasKeys(platform.AllDevices, 1))
		addKey(f.devices[1], "meter-1")
		f.expectRows(rowsOfOneShard, hasKeys(platform.AllDevices, 2))
		f.expectRows(countedDevices, hasKeys("endpoint:meter-1", 1))
	})
}

func TestNamesInMemoryAgreeWithTheRecords(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for fragments, want := range map[string]string{
			`{}`: "meter", `{"name":"Mill \"Lane\" \u00e4"}`: `Mill "Lane" ä`, `{"name":""}`: "meter", `{"name":7}`: "meter",
			`{"name":"` + strings.Repeat("x", 300) + `"}`: "",
		} {
			id := n.device("meter", func(r *endpoint.Registration, _ *endpoint.Contact) { r.Settings.Fragments = fragments }).Object()
			n.useTables()
			shard := n.env.Shards.OfObject(id)
			got := n.NamesInMemory(t.Context(), "", shard)(id)
			stored, _, _, err := n.Source("", id)
			if err != nil || got != want || got != "" && got != stored {
				t.Errorf("%.40s: the name is %q in memory and %.40q in the record, want %q: %v", fragments, got, stored, want, err)
			}
			if leaked := n.NamesInMemory(t.Context(), "acme", shard)(id); leaked != "" {
				t.Errorf("another tenant gets the name %q", leaked)
			}
		}
	})
}
