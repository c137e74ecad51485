package fleet

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/geo"
)

// deviceAt stores a device of a tenant with the JSON of a position.
func (n *node) deviceAt(tenant, name, position string) ids.Endpoint {
	return n.device(name, func(r *endpoint.Registration, _ *endpoint.Contact) {
		r.Tenant, r.Settings.Fragments = tenant, `{"c8y_Position":`+position+`}`
	})
}

func mapOf(t testing.TB, f *Fleet, typed, bbox string, zoom int, p api.Page) geo.Map {
	t.Helper()
	box, err := geo.ParseBox(bbox)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.Map(t.Context(), mustParseSearch(t, typed), geo.NewView(box, zoom), p)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

const wholeWorld = "-180,-90,180,90"

func TestMap(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		var inHouse []string
		for i := range 30 {
			inHouse = append(inHouse, fmt.Sprintf("flat %02d", i))
			n.deviceAt("", inHouse[i], `{"lat":54.32,"lng":10.13}`)
		}
		ship := n.deviceAt("", "ship", `{"lat":"-17.5","lng":"179.9"}`).Object()
		n.deviceAt("", "no fix", `{"lat":0,"lng":0}`)
		n.device("plain", nil)
		n.deviceAt("acme", "flat of acme", `{"lat":54.32,"lng":10.13}`)
		expect := func(f *Fleet, typed, bbox, want string) geo.Map {
			t.Helper()
			m := mapOf(t, f, typed, bbox, -1, api.Page{})
			if got := fmt.Sprintf("%d in %d, %d outside, %d without", m.Count, len(m.Clusters), m.Outside, m.WithoutPosition); got != want || len(m.Devices) > 0 {
				t.Errorf("%q in %s: %s, want %s", typed, bbox, got, want)
			}
			return m
		}
		all := expect(n.Fleet, "", wholeWorld, "31 in 2, 0 outside, 2 without")
		if one := all.Clusters[1]; one.ID != ship.String() || one.Name != "ship" || one.Lat != -17.5 {
			t.Errorf("%+v", one)
		}
		expect(n.In("acme"), "", wholeWorld, "1 in 1, 0 outside, 0 without")
		expect(n.Fleet, "flat", wholeWorld, "30 in 1, 0 outside, 0 without")
		expect(n.Fleet, "", "170,-20,-170,0", "1 in 1, 30 outside, 2 without")

		// The box of a cluster lists the devices at one spot, page by page.
		var listed []string
		for page := (api.Page{Size: 7}); ; {
			m := mapOf(t, n.Fleet, "sort:name", all.Clusters[0].Bounds.String(), geo.MaxZoom, page)
			for _, d := range m.Devices {
				listed = append(listed, d.Name)
			}
			if page.Cursor = m.Cursor; page.Cursor == "" {
				break
			}
		}
		if !slices.Equal(listed, inHouse) {
			t.Errorf("at the spot: %v", listed)
		}

		// A change shows as soon as it is acknowledged.
		move := func(position string) {
			if _, err := n.UpdateObject(t.Context(), ship, platform.ObjectChange{Fragments: mustParseFragments(`{"c8y_Position":` + position + `}`)}); err != nil {
				t.Fatal(err)
			}
		}
		move(`{"lat":54.32,"lng":10.13}`)
		expect(n.Fleet, "", wholeWorld, "31 in 1, 0 outside, 2 without")
		move(`null`)
		expect(n.Fleet, "", wholeWorld, "30 in 1, 0 outside, 3 without")
		if err := n.DeleteObject(t.Context(), ship, api.Cascade{}); err != nil {
			t.Fatal(err)
		}
		expect(n.Fleet, "", wholeWorld, "30 in 1, 0 outside, 2 without")
	})
}

// BenchmarkMap measures maps of devices all over Germany, once the tables are built.
func BenchmarkMap(b *testing.B) {
	for _, devices := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(devices), func(b *testing.B) {
			n := newNode()
			n.addManyDevices(b, devices)
			n.useTables()
			for mapOf(b, n.Fleet, "", wholeWorld, -1, api.Page{}).Count < int64(devices) { // until all are counted
			}
			for _, c := range []struct {
				name, typed, bbox string
				zoom, size        int
			}{
				{"clusters", "", "5,47,16,55", 7, 0}, {"clusters-and-list", "sort:name", "5,47,16,55", 7, 50},
				{"filtered", "fw:<4.2.3 sort:name", "5,47,16,55", 7, 50}, {"town", "sort:name", "9.9,54.2,10.3,54.4", 12, 50},
			} {
				runWithCPUTime(b, c.name, func(b *testing.B) { mapOf(b, n.Fleet, c.typed, c.bbox, c.zoom, api.Page{Size: c.size}) })
			}
		})
	}
}
