package fleet

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

func (n *node) campaignFacts(t *testing.T, id ids.Object, searches ...search.Search) []rollout.Facts {
	t.Helper()
	facts, err := n.CampaignFacts(t.Context(), n.at(n.env.Shards.OfObject(id)), []ids.Object{id}, searches)
	if err != nil {
		t.Fatal(err)
	}
	return facts
}

func TestCampaignFacts(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		meter := n.device("meter", func(r *endpoint.Registration, c *endpoint.Contact) {
			hasValues(r, c)
			r.Objects.Objects = []link.Object{{Path: lwm2m.NewPath(5, 0)}}
			r.Settings.Fragments = `{"c8y_Hardware":{"model":"M","hardwareVersion":"C","revision":"4.1"},"c8y_Mobile":{"cellId":"7"}}`
		})
		n.setValue(meter, timeZone, lwm2m.String("Europe/Berlin"))
		n.setValue(meter, utcOffset, lwm2m.String("+01:00\x00"))
		n.setValue(meter, automaticUpgrade, lwm2m.Boolean(true))
		n.setValue(meter, batteryLevel, lwm2m.Integer(20))
		plain := rollout.Traits{Type: "c8y_lwm2m"}
		add := func(name string, change func(*endpoint.Registration, *endpoint.Contact)) ids.Object {
			return n.device(name, change).Object()
		}
		relay, err := n.CreateObject(t.Context(), platform.ObjectChange{Type: new("relay")}, api.IdempotencyKey{})
		if err != nil {
			t.Fatal(err)
		}
		search, missesModel := mustParseSearch(t, "hw:M -battery:<30"), []string{"hw:M"}
		for _, want := range []rollout.Facts{
			{
				ID: meter.Object(), Traits: rollout.Traits{Hardware: "M", Revision: "C", Firmware: "4.1", Type: plain.Type, Cell: "7"},
				LwM2M: true, SelfInstalls: true, Zone: "Europe/Berlin", Offset: "+01:00", Misses: []string{"-battery:<30"},
			},
			{ID: relay.ID, Traits: rollout.Traits{Type: "relay"}},
			{Traits: plain, LwM2M: true, NoFirmware: true, Misses: missesModel, ID: add("without object 5", func(r *endpoint.Registration, _ *endpoint.Contact) {
				r.Objects.Objects = []link.Object{{Path: lwm2m.NewPath(3, 0)}}
			})},
			{Traits: plain, LwM2M: true, NoFirmware: true, Misses: missesModel, ID: add("switched off", func(r *endpoint.Registration, _ *endpoint.Contact) {
				r.Settings.Fragments = `{"disableFirmwareStateMachine":true}`
			})},
			{Traits: plain, LwM2M: true, Absent: true, Misses: missesModel, ID: add("late", func(_ *endpoint.Registration, c *endpoint.Contact) {
				c.LastContact = begin.Add(-time.Hour)
			})},
			{Traits: plain, LwM2M: true, Next: begin.Add(5 * time.Minute), Interval: 10 * time.Minute, Misses: missesModel, ID: add("asleep", func(_ *endpoint.Registration, c *endpoint.Contact) {
				c.LastContact, c.Asleep = begin.Add(-5*time.Minute), true
			})},
		} {
			if got := n.campaignFacts(t, want.ID, search); !reflect.DeepEqual(got, []rollout.Facts{want}) {
				t.Errorf("got  %+v\nwant %+v", got, want)
			}
		}
		for _, id := range []ids.Object{12345, add("foreign", func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = "acme" })} {
			if got := n.campaignFacts(t, id); len(got) > 0 {
				t.Errorf("a device that is not the tenant's: %+v", got)
			}
		}
	})
}

func TestCampaignFactsMatchAsTheListDoes(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		all := append(n.addVariedDevices(), n.device("board", func(r *endpoint.Registration, _ *endpoint.Contact) {
			r.Settings.Fragments = `{"c8y_Hardware":{"model":"M200","hardwareVersion":"C2"}}`
		}))
		group, err := n.EnsureGroup(t.Context(), "North/Kiel")
		if err == nil {
			err = n.AddChild(t.Context(), group, platform.ChildAssets, all[1].Object())
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, typed := range []string{"linden", "sn7", "hw:m200", "hwrev:c*", "hw:M200 -hwrev:C2", "fw:<4.2", "type:meter", "cell:262-01-4711", "group:North", "-group:Kiel", "node:n1 state:alwaysOn seen:<1m"} {
			search := mustParseSearch(t, typed)
			found, err := n.Find(t.Context(), search, api.Page{Size: 100})
			if err != nil || len(found.Devices) == 0 {
				t.Fatalf("%s finds no device: %v", typed, err)
			}
			for _, id := range all {
				facts := n.campaignFacts(t, id.Object(), search)
				listed := slices.ContainsFunc(found.Devices, func(d api.FoundDevice) bool { return d.ID == id.Object().String() })
				if meets := len(facts) == 1 && facts[0].Misses[0] == ""; meets != listed {
					t.Errorf("%s: listed %v, but %+v", typed, listed, facts)
				}
			}
		}
	})
}
