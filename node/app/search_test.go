package app_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// find is one page of devices. It asks again while a shard is still being read.
func (n node) find(typed, cursor string) (found api.Found, err error) {
	query := url.Values{"q": {typed}, "pageSize": {"5"}, "cursor": {cursor}}
	counted := apptest.Eventually(func() error {
		var r apptest.Reply
		if r, err = n.api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"?"+query.Encode(), ""); err == nil {
			found = api.Found{}
			err = json.Unmarshal(r.Body, &found)
		}
		if err == nil && !found.Gaps.None() {
			return fmt.Errorf("shards are still being read, or are moving: %+v", found.Gaps)
		}
		return nil
	})
	return found, errors.Join(err, counted)
}

// sameDevices asks every node for the devices of everyToEvery by filter words, in pages, and
// renames one of them at each: all see that at once.
func sameDevices(t *testing.T, nodes []node, age string) {
	t.Helper()
	var want []string
	for i := range nodes {
		for k := range 4 {
			want = append(want, fmt.Sprintf("%s-%d-%d", age, i, k))
		}
	}
	slices.Sort(want)
	for i, n := range nodes {
		var got []string
		for cursor := ""; ; {
			found := must[api.Found](t)(n.find(age+" sort:name -node:nobody", cursor))
			if found.Count != (api.FoundCount{Total: int64(len(want)), Exact: true}) || len(found.Missing) > 0 || found.AsOf.IsZero() {
				t.Errorf("node %d: %+v, %+v, as of %s, want %d", i, found.Count, found.Gaps, found.AsOf, len(want))
			}
			for _, d := range found.Devices {
				got = append(got, d.Name)
			}
			if cursor = found.Cursor; cursor == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("node %d finds %q, want %q", i, got, want)
		}
		r := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"/count?q="+age, ""))
		var census api.Census
		check(t, json.Unmarshal(r.Body, &census))
		if census.Total != int64(len(want)) || census.By["type"]["c8y_lwm2m"] != census.Total {
			t.Errorf("node %d counts %s", i, r.Body)
		}
	}
	for i, at := range nodes {
		found := must[api.Found](t)(at.find(want[i], ""))
		if len(found.Devices) != 1 {
			t.Fatalf("node %d: %s is %+v", i, want[i], found)
		}
		d, name := found.Devices[0], fmt.Sprintf("Hall %d of %s", i, age)
		must[apptest.Reply](t)(at.api.Expect(http.StatusOK, http.MethodPut, platform.ObjectsPath+"/"+d.ID, `{"name":"`+name+`"}`))
		for j, by := range nodes {
			found := must[api.Found](t)(by.find(fmt.Sprintf("hall %d %s", i, age), ""))
			if len(found.Devices) != 1 || found.Devices[0].Name != name || found.Devices[0].Endpoint != want[i] {
				t.Errorf("renamed at node %d, node %d finds %+v", i, j, found)
			}
			if _, names := by.page(t, platform.ObjectsPath+"?"+url.Values{"query": {"name eq 'Hall " + fmt.Sprint(i) + "*" + age + "'"}}.Encode()); !slices.Equal(names, []string{name}) {
				t.Errorf("renamed at node %d, node %d lists %q", i, j, names)
			}
		}
		must[apptest.Reply](t)(at.api.Expect(http.StatusOK, http.MethodPut, platform.ObjectsPath+"/"+d.ID, `{"name":null}`))
	}
}

// sortedByValue gives twelve devices three temperatures, and one device none. Every node lists them in
// the same order, in both directions and in pages that end among equal values.
func sortedByValue(t *testing.T, nodes []node) {
	t.Helper()
	for i := range 13 {
		d := nodes[i%len(nodes)].device(t, fmt.Sprint("sensor-", i))
		if i > 0 {
			must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(float64(i%3*6 - 2))}))
		}
	}
	for i, n := range nodes {
		for sign, want := range map[string]string{"": "-2 -2 -2 -2 4 4 4 4 10 10 10 10 ", "-": "10 10 10 10 4 4 4 4 -2 -2 -2 -2 "} {
			var values []string
			names := map[string]bool{}
			for cursor := ""; ; {
				found := must[api.Found](t)(n.find("sensor sort:"+sign+"/3303/0/5700", cursor))
				for _, d := range found.Devices {
					values, names[d.Name] = append(values, string(d.Values["/3303/0/5700"].Value)), true
				}
				if cursor = found.Cursor; cursor == "" {
					break
				}
			}
			if got := strings.Join(values, " "); got != want || len(names) != 13 {
				t.Errorf("node %d lists %d devices with %q, want %q", i, len(names), got, want)
			}
		}
	}
}
