package fleet

import (
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/scope"
)

func TestLooseSearch(t *testing.T) {
	n := newNode()
	for name, fragments := range map[string]string{
		"urn:imei:3500471199": `{"name":"a"}`,
		"urn:imei:3599004711": `{"name":"b"}`,
		"c":                   `{"c8y_Hardware":{"serialNumber":"SN884711"}}`,
		"d":                   `{"dormouse_Attributes":{"address":"Große Hafenstraße 12","customer":"4711"}}`,
		"e":                   `{"dormouse_Attributes":{"address":"HAFENSTRASSE 120"}}`,
		"f":                   `{"name":"Mühlenstraße 112"}`,
		"g":                   `{"dormouse_Attributes":{"note":"@AZ[az{ÜBER@AZ[ and more"}}`,
	} {
		n.device(name, func(r *endpoint.Registration, _ *endpoint.Contact) { r.Settings.Fragments = fragments })
	}
	n.useTables()
	find := func(typed string) (string, error) {
		search := mustParseSearch(t, typed)
		search.Loose = true
		var names []string
		for page := (api.Page{Size: 2}); ; {
			found, err := n.Find(t.Context(), search, page)
			for _, d := range found.Devices {
				names = append(names, d.Name)
			}
			if page.Cursor = found.Cursor; page.Cursor == "" {
				return strings.Join(names, " "), err
			}
		}
	}
	for typed, want := range map[string]string{
		"4711": "d b c a", "4711 sort:name": "a b c d", "4711 -urn": "d c", "4711 attr.address:*": "d", "884711,99004711": "b c",
		"strasse 12": "d e", "Hafenstraße 12,": "d e", "GROẞE": "d", "MÜHLENSTRAS": "Mühlenstraße 112", "e hafen": "e",
		"* gross": "d", "Hafenstr. 12": "d e", ".": "", "124711": "", "nobody": "", "@az[AZ{": "g", "über@az": "g",
	} {
		if got, err := find(typed); got != want || err != nil {
			t.Errorf("%s finds %q, %v; want %q", typed, got, err, want)
		}
	}
	for typed, want := range map[string]string{"4711": "", "attr:strasse": "e", "mühlenstrasse": ""} {
		if got := strings.Join(n.findNames(t, typed, 10), " "); got != want {
			t.Errorf("the filter %s finds %q, want %q", typed, got, want)
		}
	}
}

// The search reads no statuses, so it must load the groups by itself, and follow their changes.
func TestLooseSearchStaysWithinAScope(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		s.useTables()
		limited, err := scope.Narrow(scope.New([]ids.Object{s.stock}), s.Fleet)
		noFault(t, err)
		search := mustParseSearch(t, "quay,depot")
		search.Loose = true
		want := func(devices int) {
			t.Helper()
			found, err := limited.Find(t.Context(), search, api.Page{Size: 10})
			if err != nil || len(found.Devices) != devices || found.Count.Total != int64(devices) {
				t.Errorf("want %d devices, got %+v, %v", devices, found, err)
			}
		}
		want(1)
		noFault(t, s.AddChild(t.Context(), s.stock, platform.ChildAssets, s.a))
		want(2)
		noFault(t, s.RemoveChild(t.Context(), s.stock, platform.ChildAssets, s.b))
		want(1)
	})
}
