package fleet

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// countedState counts the records that are read.
type countedState struct {
	wire.Reader
	records atomic.Int64
}

func (s *countedState) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	s.records.Add(1)
	return s.Reader.Get(shard, class, key, dst)
}

func (s *countedState) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return s.Reader.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
		s.records.Add(1)
		return f(key, value)
	})
}

// countedFleet is a node with many devices and groups, of which one group has a few devices.
type countedFleet struct {
	*node
	t       *testing.T
	counted *countedState
	devices []ids.Object // each has had contact one second before the previous one
	group   ids.Object
	members []ids.Object // sorted
}

const countedDevices, countedGroups, countedMembers = 4000, 300, 10

func inCountedFleet(t *testing.T, test func(t *testing.T, f *countedFleet)) {
	inTime(t, func(t *testing.T, n *node) {
		f := &countedFleet{node: n, t: t, counted: &countedState{Reader: n}}
		n.env.State = f.counted
		n.state = f.counted
		n.whole = f.counted
		for i := range countedDevices {
			f.devices = append(f.devices, n.device(fmt.Sprint("meter-", i), func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Created = begin.AddDate(0, -1, 0)
				r.Settings.Fragments = fmt.Sprintf(`{"dormouse_Attributes":{"a%d":"x"},"c8y_Position":{"lat":%d,"lng":0}}`, i/1000, i/3999)
				c.LastContact = begin.Add(-time.Duration(i+1) * time.Second)
			}).Object())
		}
		n.useTables()
		for i := range countedGroups {
			group, err := n.EnsureGroup(t.Context(), fmt.Sprint("District ", i))
			f.check(err)
			f.group = group
		}
		f.members = sortedIDs(f.devices[:countedMembers])
		for _, id := range f.members {
			f.check(n.AddChild(t.Context(), f.group, platform.ChildAssets, id))
		}
		test(t, f)
	})
}

func (f *countedFleet) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// expect lists a page twice, so that the in-memory tables are loaded, and limits the records of the second time.
func (f *countedFleet) expect(query string, p api.Page, want []ids.Object, maxRecords int64) (cursor string) {
	f.t.Helper()
	for _, isCounted := range []bool{false, true} {
		synctest.Wait()
		f.counted.records.Store(0)
		list, err := f.Objects(f.t.Context(), selected(f.t, "query="+url.QueryEscape(query)), p)
		f.check(err)
		if !slices.EqualFunc(list.Items, want, func(m platform.ManagedObject, id ids.Object) bool { return m.ID == id }) {
			f.t.Fatalf("%s: the %d objects differ from the %d wanted", query, len(list.Items), len(want))
		}
		if records := f.counted.records.Load(); isCounted && records > maxRecords {
			f.t.Errorf("%s: %d objects took %d records, want at most %d", query, len(want), records, maxRecords)
		}
		cursor = list.Cursor
	}
	return cursor
}

func TestAGroupIsListedWithoutReadingTheFleet(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		inGroup := "bygroupid(" + f.group.String() + ")"
		cursor := f.expect(inGroup, api.Page{Size: 6}, f.members[:6], 100)
		f.expect(inGroup, api.Page{Size: 6, Cursor: cursor}, f.members[6:], 100)
		f.expect(inGroup+" and name eq 'meter-*' $orderby=lastUpdated desc", api.Page{Size: 20}, f.devices[:countedMembers], 200)
		f.expect(inGroup+" or lwm2mEndpoint eq 'meter-77'", api.Page{Size: 20}, sortedIDs(append(f.members, f.devices[77])), 1<<20)

		f.check(f.RemoveChild(t.Context(), f.group, platform.ChildAssets, f.members[0]))
		f.expect(inGroup, api.Page{Size: 20}, f.members[1:], 100)
	})
}

func TestTheMembersOfAGroupAreFoundWithoutReadingOtherGroups(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		expect := func(wantOthers ...ids.Object) {
			t.Helper()
			synctest.Wait()
			f.counted.records.Store(0)
			devices, others, err := f.GroupMembers(t.Context(), f.group)
			f.check(err)
			hasOthers := slices.EqualFunc(others, wantOthers, func(m platform.ManagedObject, id ids.Object) bool { return m.ID == id })
			if records := f.counted.records.Load(); !slices.Equal(devices, f.members) || !hasOthers || records > 5*countedMembers {
				t.Errorf("%d devices and %d other members took %d records", len(devices), len(others), records)
			}
		}
		expect()
		subgroup, err := f.EnsureGroup(t.Context(), "District 0")
		f.check(err)
		f.check(f.AddChild(t.Context(), f.group, platform.ChildAssets, subgroup))
		expect(subgroup)
	})
}

func TestAGroupIsFoundByNameWithoutReadingOthers(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		const named = "has(c8y_IsDeviceGroup) and not(has(lwm2mEndpoint)) and name eq "
		oldName := fmt.Sprintf("'District %d'", countedGroups-1)
		f.expect(named+oldName, api.Page{Size: 5}, []ids.Object{f.group}, 2*countedMembers)

		_, err := f.UpdateObject(t.Context(), f.group, change(t, `{"name":"Harbour"}`))
		f.check(err)
		f.expect(named+oldName, api.Page{Size: 5}, nil, 0)
		f.expect(named+"'Harbour'", api.Page{Size: 5}, []ids.Object{f.group}, 2*countedMembers)
	})
}

func TestListsByUpdateTimeReadOnlyTheirPage(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		const newestFirst = "has(lwm2mEndpoint) $orderby=lastUpdated desc"
		const maxRecords = 5 * countedGroups // objects that are not devices have no table
		cursor := f.expect(newestFirst, api.Page{Size: 10}, f.devices[:10], maxRecords)
		f.expect(newestFirst, api.Page{Size: 10, Cursor: cursor}, f.devices[10:20], maxRecords)
		f.expect("lastUpdated lt '2026-11-01T10:53:21Z'", api.Page{Size: 10}, f.devices[countedDevices-1:], maxRecords)

		// A message shows at once, also if more messages arrive than are tracked one by one.
		for i, writes := range []int{1, 5000} {
			id := f.devices[2000+i]
			contact := endpoint.Contact{LastContact: begin.Add(time.Duration(i) * time.Second)}
			var b wire.Batch
			for range writes {
				b.Put(wire.ClassContact, wire.EndpointKey(id.Endpoint()), contact.Append(nil))
			}
			f.check(f.commit(f.env.Shards.OfObject(id), &b))
			f.expect(newestFirst, api.Page{Size: 1}, []ids.Object{id}, maxRecords)
		}
	})
}

// An export of some devices has the columns and the lines that the export of all devices has for them.
func TestSomeDevicesAreExportedWithoutReadingTheFleet(t *testing.T) {
	inCountedFleet(t, func(t *testing.T, f *countedFleet) {
		export := func(only []ids.Object) []string {
			var file strings.Builder
			f.check(f.Export(t.Context(), false, only, &file))
			return strings.SplitAfter(file.String(), "\n")
		}
		want := slices.DeleteFunc(export(nil), func(line string) bool {
			name, _, _ := strings.Cut(line, ";")
			return strings.HasPrefix(name, "meter-") && len(name) > len("meter-9")
		})
		if !strings.HasSuffix(want[0], "attr.a3;latitude;longitude;wakeNumber\r\n") {
			t.Fatalf("the header is %q", want[0])
		}
		f.counted.records.Store(0)
		got := export(append(f.members, f.group, 1))
		if records := f.counted.records.Load(); !slices.Equal(got, want) || records > 10*countedMembers {
			t.Errorf("from %d records: %q, want %q", records, got, want)
		}
	})
}
