package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/errortext"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

// useTables makes the node look devices up in the roster's tables.
func (n *node) useTables() {
	n.Fleet.Follow(func(ids.Node) string { return "n1" })
}

// addVariedDevices registers devices with all kinds of names and fragments.
func (n *node) addVariedDevices() (all []ids.Endpoint) {
	for i := range 60 {
		all = append(all, n.device(fmt.Sprintf("urn:imei:%03d", i), func(r *endpoint.Registration, c *endpoint.Contact) {
			switch i % 6 {
			case 1:
				r.Settings.Fragments = fmt.Sprintf(`{"name":"Lindenallee %d","c8y_Hardware":{"model":"M200","serialNumber":"SN%d","revision":"4.1"},"note":"x%s"}`, i, i, strings.Repeat("é", 30))
			case 2:
				r.Settings.Fragments = `{"name":"Ärztehaus \"A\"","type":"meter","c8y_Firmware":{"version":"4.2.1"},"c8y_Mobile":{"mcc":"262","mnc":"1","cellId":"4711"}}`
			case 3:
				r.Settings.Fragments = `{"name":7,"type":"","owner":"urn","place":"Kiel"}`
			case 4:
				r.Settings.Fragments = fmt.Sprintf(`{"name":"%s%d"}`, strings.Repeat("long ", 60), i)
			case 5:
				r.Tenant = "acme"
			}
		}))
	}
	for i := range 5 {
		name := fmt.Sprint("Lindenhof ", i)
		m := platform.ManagedObject{ID: ids.Object(uint64(i)<<60 | 77), Created: time.Now(), Name: name, Type: "group"}
		n.put(n.env.Shards.OfObject(m.ID), wire.ClassObject, wire.ObjectKey(m.ID), appendObject(nil, &m, ""))
	}
	return all
}

var queries = []string{
	"query=name+eq+'urn:imei:01*'", "query=name+eq+'Linden*'", "query=name+eq+'Lindenallee+7'", "query=name+ne+'urn*'", "query=not(name+eq+'*1*')", "query=type+eq+'meter'", "query=type+eq+'c8y_lwm2m'+and+name+gt+'a'",
	"query=lwm2mEndpoint+eq+'*imei*'", "query=name+eq+'long*'", "query=name+eq+'Ä*'+or+c8y_Hardware.model+eq+'M200'", "query=name+eq+'Linden*'+and+c8y_Hardware.serialNumber+eq+'SN7'", "q=name+eq+'Linden*'",
	"text=urn", "text=LINDEN", "text=kiel", "text=c8y", "text=x" + "%C3%A9%C3%A9", "text=x" + strings.Repeat("%C3%89", 30), "text=long", "text=é", "text=group", "type=group", "query=name+eq+'7'",
	"query=$orderby%3Dname", "query=$orderby%3Dname+desc,type", "query=$filter%3D(name+ne+'x')+$orderby%3DcreationTime,name", "query=$filter%3D(has(c8y_Hardware))+$orderby%3Dname", "text=urn&query=$orderby%3Dtype,name",
	"query=name+eq+'Linden*'&onlyRoots=true", "query=name+eq+'nobody*'",
}

// TestTablesChangeNoList: a list is the same with tables and without.
func TestTablesChangeNoList(t *testing.T) {
	suite.Integration(t)
	inTime(t, func(t *testing.T, n *node) {
		n.addVariedDevices()
		for _, tenant := range []string{"", "acme"} {
			plain := n.In(tenant)
			n.useTables()
			quick := n.In(tenant)
			for _, parameters := range queries {
				for _, page := range []api.Page{{Size: 3}, {Size: 4, Skip: 5, Total: true}, {Size: 100, Total: true}} {
					for {
						want, err := plain.Objects(context.Background(), selected(t, parameters), page)
						got, wrong := quick.Objects(context.Background(), selected(t, parameters), page)
						if err != nil || wrong != nil || !reflect.DeepEqual(got, want) {
							t.Fatalf("%s, %+v: %d items, cursor %q, total %d, %v; want %d, %q, %d, %v", parameters, page, len(got.Items), got.Cursor, got.Total, wrong, len(want.Items), want.Cursor, want.Total, err)
						}
						if page.Cursor = got.Cursor; page.Cursor == "" {
							break
						}
					}
				}
			}
			n.roster = nil
		}
	})
}

// The tables follow each acknowledged change: renamed, added and removed devices.
func TestTablesShowWhatWasAcknowledged(t *testing.T) {
	const seed = 11
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		r := rand.New(rand.NewPCG(seed, 0))
		all := n.addVariedDevices()
		named := map[ids.Endpoint]bool{}
		for i := range 300 {
			id := all[r.IntN(len(all))]
			if n.In("").roster == nil {
				t.Fatal("there are no tables")
			}
			if _, mine, err := n.view.records(id); err != nil || !mine {
				continue
			}
			name := []string{"Hafen", "Markt"}[r.IntN(2)]
			if _, err := n.UpdateObject(context.Background(), id.Object(), platform.ObjectChange{Name: &name}); err != nil {
				t.Fatal(err)
			}
			if named[id] = name == "Hafen"; r.IntN(20) == 0 {
				if err := n.DeleteObject(context.Background(), id.Object(), api.Cascade{}); err != nil {
					t.Fatal(err)
				}
				delete(named, id)
			}
			want := 0
			for _, is := range named {
				if is {
					want++
				}
			}
			list, err := n.Objects(context.Background(), selected(t, "query=name+eq+'Haf*'"), api.Page{Size: 100, Total: true})
			if err != nil || len(list.Items) != want || list.Total != int64(want) {
				t.Fatalf("seed %d, step %d: %d devices, total %d, want %d: %v", seed, i, len(list.Items), list.Total, want, err)
			}
			found, err := n.Find(context.Background(), mustParseSearch(t, "hafen"), api.Page{Size: 100})
			if err != nil || len(found.Devices) != want || found.Count.Total != int64(want) {
				t.Fatalf("seed %d, step %d: found %d devices of %d, want %d: %v", seed, i, len(found.Devices), found.Count.Total, want, err)
			}
		}
	})
}

func mustParseSearch(t testing.TB, typed string) search.Search {
	s, err := search.Parse(typed)
	if err != nil || len(s.Unknown) > 0 {
		t.Fatal(typed, err, s.Unknown)
	}
	return s
}

// findNames returns the names of the devices that a search finds, reading pages of the given
// size.
func (n *node) findNames(t *testing.T, typed string, size int) (names []string) {
	page := api.Page{Size: size}
	for {
		found, err := n.Find(context.Background(), mustParseSearch(t, typed), page)
		if err != nil || len(found.Devices) > size || !found.Count.Exact {
			t.Fatalf("%s: %d devices, %+v, %v", typed, len(found.Devices), found.Gaps, err)
		}
		for _, d := range found.Devices {
			names = append(names, d.Name)
		}
		if page.Cursor = found.Cursor; page.Cursor == "" {
			return names
		}
	}
}

// Find filters by state, sorts in each order, and pages.
func TestFind(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		begun := time.Now()
		ago := func(d time.Duration) func(*endpoint.Registration, *endpoint.Contact) {
			return func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Created = begun.Add(-d)
				c.LastContact, c.LastUpdate = begun.Add(-d), begun.Add(-d)
				r.Lifetime, c.Lifetime = 3600, 3600
				r.Queue, c.Queue = true, true
			}
		}
		n.device("Sleeper", ago(10*time.Minute))
		n.device("awake", ago(time.Second))
		n.device("early", ago(50*time.Minute))
		n.device("lost", ago(5*time.Hour))
		n.device("held", func(r *endpoint.Registration, c *endpoint.Contact) { c.Suspended = true; c.Active = 3 })
		n.device("never", func(r *endpoint.Registration, c *endpoint.Contact) {
			r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
		})
		n.device("foreign", func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = "acme" })
		for typed, want := range map[string]string{
			"": "lost awake early Sleeper never held", "sort:name": "awake early held lost never Sleeper", "state:lost,asleep": "lost early Sleeper", "-state:lost,asleep sort:name": "awake held never",
			"waiting:>0": "held", "seen:>1h": "lost", "e sort:name": "early", "node:n1 sort:name -e": "awake held lost never Sleeper", "node:n2": "", "type:c8y_lwm2m state:never-seen": "never",
			"sort:new state:asleep,lost,awake": "awake Sleeper early lost", "group:none": "", "alarm:major": "", "battery:<50": "",
		} {
			for _, size := range []int{1, 2, 50} {
				if got := strings.Join(n.findNames(t, typed, size), " "); got != want {
					t.Errorf("%q by %d: %s, want %s", typed, size, got, want)
				}
			}
		}
	})
}

// States may be a while old. Groups may not, because a filter spares devices by them.
func TestSearchFollowsGroupsAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		all, ctx := n.addVariedDevices(), context.Background()
		ward, err := n.EnsureGroup(ctx, "Ward")
		for members := 0; members < 3 && err == nil; members++ {
			found, failed := n.Find(ctx, mustParseSearch(t, "-group:Ward"), api.Page{Size: 1})
			if failed != nil || found.Count.Total != int64(50-members) {
				t.Errorf("with %d members: %+v, %v", members, found.Count, failed)
			}
			err = n.AddChild(ctx, ward, platform.ChildAssets, all[members].Object())
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

// Census counts devices by each word and by group, and a search by group finds them.
func TestCensus(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		all := n.addVariedDevices()
		ctx := context.Background()
		hall, err := n.EnsureGroup(ctx, "Plant/Hall 3")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range all[:2] {
			if err := n.AddChild(ctx, hall, platform.ChildAssets, id.Object()); err != nil {
				t.Fatal(err)
			}
		}
		c, err := n.Census(ctx, mustParseSearch(t, ""))
		want := map[string]map[string]int64{
			"state": {"alwaysOn": 50}, "type": {"c8y_lwm2m": 40, "meter": 10}, "cell": {"262-01-4711": 10}, "fw": {"4.1": 10, "4.2.1": 10}, "hw": {"M200": 10}, "group": {"Plant": 2, "Hall 3": 2},
			search.GroupIDKey: {n.mustEnsureGroup(t, "Plant").String(): 2, hall.String(): 2},
		}
		if err != nil || c.Total != 50 || !reflect.DeepEqual(c.By, want) || !c.AsOf.Equal(time.Now()) {
			t.Errorf("%+v, %v", c, err)
		}
		for typed, want := range map[string]int{"group:plant": 2, `group:"Hall 3"`: 2, "group:Hall*": 2, "group:hall": 0, "-group:Plant": 48, "group:Plant,x lin": 1} {
			if got := len(n.findNames(t, typed, 50)); got != want {
				t.Errorf("%s: %d devices, want %d", typed, got, want)
			}
		}
	})
}

// Tables leave memory when nobody searches.
func TestTablesAreForgotten(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		n.addVariedDevices()
		if got, _ := n.roster.Size(); got != 0 {
			t.Errorf("%d devices before the first question", got)
		}
		n.findNames(t, "", 50)
		pass(searchindex.Idle - time.Second)
		if got, _ := n.roster.Size(); got != 60 {
			t.Errorf("%d devices", got)
		}
		n.findNames(t, "", 50)
		pass(searchindex.Idle - time.Second)
		if got, _ := n.roster.Size(); got != 60 {
			t.Errorf("%d devices after another question", got)
		}
		pass(2 * time.Second)
		if got, _ := n.roster.Size(); got != 0 {
			t.Errorf("%d devices are kept", got)
		}
	})
}

// The JSON of a search is a released format: nodes of different releases exchange it.
func TestLookIsGolden(t *testing.T) {
	place := &searchindex.Place{Key: 3<<32 | 7, Name: "hall", ID: 1<<63 + 1}
	request := searchRequest{
		Tenant: "acme", Words: "state:late", Groups: search.Groups{"Kiel": {5}}, Shards: []ids.Shard{0, 7}, Limit: 50, After: place, Count: true,
		Tree: groupTree{5: {Name: "Kiel", Parents: []ids.Object{6}}}, Wait: time.Millisecond,
	}
	const asked = `{"tenant":"acme","words":"state:late","groups":{"Kiel":[5]},"shards":[0,7],"limit":50,"after":{"key":12884901895,"name":"hall","id":9223372036854775809},"count":true,"tree":{"5":{"name":"Kiel","parents":[6]}},"wait":1000000}`
	at := time.UnixMilli(1_800_000_000_123).UTC()
	answer := searchResult{
		Node: "n1", Devices: []rankedDevice{{*place, api.FoundDevice{ID: "1", Name: "Hall", Endpoint: "e", State: "late", Since: at, Type: "c8y_lwm2m", Hours: "01"}, nil}}, Upto: place, Total: 3, AsOf: at,
		Census: census{"state": {"late": 3}}, Counting: []ids.Shard{1}, Away: []ids.Shard{2},
	}
	const told = `{"node":"n1","devices":[{"place":{"key":12884901895,"name":"hall","id":9223372036854775809},"device":{"id":"1","name":"Hall","endpoint":"e","state":"late","since":"2027-01-15T08:00:00.123Z","hours":"01","waiting":0,"type":"c8y_lwm2m"}}],` +
		`"upto":{"key":12884901895,"name":"hall","id":9223372036854775809},"total":3,"asOf":"2027-01-15T08:00:00.123Z","census":{"state":{"late":3}},"counting":[1],"away":[2]}`
	for want, v := range map[string]any{asked: request, told: answer} {
		again := reflect.New(reflect.TypeOf(v))
		if got, err := json.Marshal(v); err != nil || string(got) != want {
			t.Errorf("%s, %v\nwant %s", got, err, want)
		}
		if err := json.Unmarshal([]byte(want), again.Interface()); err != nil || !reflect.DeepEqual(again.Elem().Interface(), v) {
			t.Errorf("came back as %+v, %v", again.Elem(), err)
		}
	}
}

func TestMissingPartOfASearchNamesItsCause(t *testing.T) {
	const damaged = "The data is damaged."
	for want, err := range map[string]error{
		"The node does not respond.": context.DeadlineExceeded,
		damaged:                      errortext.WithPublicSentence(errors.New("the other node has failed"), damaged),
	} {
		got := explainNoAnswer(err)
		if got != want {
			t.Errorf("%v is explained as %q", err, got)
		}
	}
}
