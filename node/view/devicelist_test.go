package view

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func TestParseColumns(t *testing.T) {
	var many []string
	for i := range MaxResourceColumns + 1 {
		many = append(many, fmt.Sprint("/3/0/", i))
	}
	for text, want := range map[string]string{
		"": "", "name,id": "", " Firmware, 3303/1/5700,fw,/3303/1/5700,next": "fw,/3303/1/5700,next",
		"batery": "error", "-battery": "error", "new": "error", "/3/0": "error", `state" x`: "error", strings.Join(many, ","): "error",
	} {
		list, err := ParseColumns(text)
		if got := list.String(); (err != nil) != (want == "error") || err == nil && got != want {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestFields(t *testing.T) {
	list, _ := ParseColumns("alarms,group,battery,/3303/0/5700,/3/0/0")
	d := api.FoundDevice{ID: "1", Name: "A", Endpoint: "a", Alarms: map[string]int{"major": 2, "minor": 1}, Groups: []string{"X", "Y"}, Values: map[string]api.FoundValue{
		"/3303/0/5700": {Value: json.RawMessage("-1.5"), Unit: "Cel", Time: time.Unix(0, 0)}, "/3/0/0": {Value: json.RawMessage(`"-1"`)},
	}}
	const want = `[{name A false} {endpoint a false} {id 1 false} {open alarms 3 true} {group X, Y false} {battery %  false} {/3303/0/5700 -1.5 true} ` +
		`{/3303/0/5700 unit Cel false} {/3303/0/5700 time 1970-01-01T00:00:00Z false} {/3/0/0 -1 false} {/3/0/0 unit  false} {/3/0/0 time  false}]`
	if got := fmt.Sprint(list.Fields(&d)); got != want {
		t.Error(got)
	}
}

func TestInstancesAsText(t *testing.T) {
	v := api.FoundValue{Cut: true, Instances: []api.FoundInstance{{Value: json.RawMessage("3300")}, {ID: 2, Value: json.RawMessage(`"eth"`)}}}
	if text, isNumber := ValueText(&v); text != "0=3300, 2=eth…" || isNumber {
		t.Error(text, isNumber)
	}
}

func TestAll(t *testing.T) {
	page := func(ids, cursor string) (f api.Found) {
		for _, id := range ids {
			f.Devices = append(f.Devices, api.FoundDevice{ID: string(id)})
		}
		f.Cursor, f.Count.Total = cursor, 4
		return f
	}
	counting, missing := page("c", ""), page("c", "")
	counting.Counting, missing.Missing = 1, []api.MissingShards{{}}
	for name, c := range map[string]struct {
		pages []api.Found
		want  string
	}{
		"nothing moves":               {[]api.Found{page("ab", "2"), page("cd", "")}, "abcd"},
		"a moves back, and d forward": {[]api.Found{page("ab", "2"), page("ca", ""), page("dcba", "")}, "abcd"},
		"devices are being counted":   {[]api.Found{counting, counting, page("abcd", "")}, "abcd"},
		"a node stays away":           {[]api.Found{page("ab", "2"), missing, missing, missing}, "ab!"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := ""
			get := func(_ string, _ url.Values, result any) error {
				*result.(*api.Found), c.pages = c.pages[0], c.pages[1:]
				return nil
			}
			for d, err := range Columns(nil).All(t.Context(), get, search.Search{}) {
				if err != nil {
					d = &api.FoundDevice{ID: "!"}
				}
				got += d.ID
			}
			if got != c.want || len(c.pages) > 0 {
				t.Errorf("%s: %s, and %d pages are left", name, got, len(c.pages))
			}
		})
	}
}
