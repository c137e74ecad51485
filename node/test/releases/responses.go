package releases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// Response is what a release returned to a tenant's administrator for a GET request.
type Response struct {
	Tenant, Path string
	Lasting      bool `json:",omitempty"` // the passing of years does not change it
	Body         string
}

// Record reads all resources from the release, once it has stored what it stores with a delay.
func (d *Data) Record(t *testing.T, site Site) {
	acme := administratorOf(t, site.API, "acme")
	if d.Level >= 3 {
		acme.await(platform.OperationsPath+"?status=EXECUTING", ": 50 %")
	}
	if d.Level >= 7 {
		acme.await("/audit/auditRecords?pageSize=2000", "login.locked")
	}
	for _, r := range d.Responses {
		if r.Path == platform.ObjectsPath {
			administratorOf(t, site.API, r.Tenant).awaitConnector()
		}
	}
	d.readResponses(t, site)
}

// readResponses replaces the recorded responses with those that the node returns now.
func (d *Data) readResponses(t *testing.T, site Site) {
	d.Origin = site.API.Base
	for i := range d.Responses {
		r := &d.Responses[i]
		check(t, apptest.Eventually(func() (err error) {
			r.Body, err = d.read(t, site.API, *r)
			return err
		}))
		fields, _ := parse(r.Body).(map[string]any)
		for name, field := range fields {
			list, isList := field.([]any)
			if fields["statistics"] != nil && isList && len(list) == 0 {
				t.Errorf("%s has no %s, so nothing would be compared", r.Path, name)
			}
		}
	}
	d.Time = site.Now().UTC()
}

// Compare checks that a node returns every fact that the release returned, apart from the differences that
// differences.go names. The text in when begins each complaint.
func (d *Data) Compare(t *testing.T, when string, api *apptest.API) {
	t.Helper()
	for _, want := range d.Responses {
		if d.countsGapAlarm(want) {
			continue
		}
		got, err := d.read(t, api, want)
		if err != nil {
			t.Errorf("%s: %v", when, err)
			continue
		}
		found := d.differences("", parse(reword(want.Body)), parse(reword(withoutNewColumns(want.Body, got))))
		if len(found) > 0 {
			t.Errorf("%s: %s of %s has %d differences:\n%s", when, want.Path, want.Tenant, len(found), strings.Join(found[:min(len(found), 5)], "\n"))
		}
	}
}

// read returns today's body of a response. It reads a list in one page, and lets links begin with d.Origin.
func (d *Data) read(t *testing.T, api *apptest.API, r Response) (string, error) {
	administrator := administratorOf(t, api, r.Tenant)
	body, err := administrator.get(r.Path)
	if err == nil && bytes.Contains(body, []byte(`"statistics"`)) {
		list, query, _ := strings.Cut(r.Path, "?")
		body, err = administrator.get(list + "?pageSize=2000&" + query)
	}
	return strings.ReplaceAll(string(body), api.Base, d.Origin), err
}

// parse returns a body as JSON values, or else as a text.
func parse(body string) any {
	var value any
	decoder := json.NewDecoder(strings.NewReader(body))
	decoder.UseNumber()
	err := decoder.Decode(&value)
	if err != nil {
		return body
	}
	return value
}

// differences lists the places where got lacks something that want has. An object may have additional fields.
func (d *Data) differences(at string, want, got any) (found []string) {
	switch want := want.(type) {
	case map[string]any:
		got, isObject := got.(map[string]any)
		if !isObject {
			break
		}
		for _, name := range slices.Sorted(maps.Keys(want)) {
			if !d.mayDiffer(at, name, want, got) {
				found = append(found, d.differences(at+"."+name, want[name], got[name])...)
			}
		}
		return found
	case []any:
		got, isList := got.([]any)
		if !isList {
			break
		}
		got = d.withoutAdditions(at, want, got)
		if len(got) != len(want) {
			return []string{fmt.Sprintf("%s has %d items, not %d", at, len(got), len(want))}
		}
		for i := range want {
			found = append(found, d.differences(fmt.Sprintf("%s[%d]", at, i), want[i], got[i])...)
		}
		return found
	default:
		if want == got {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %.200s, not %.200s", at, fmt.Sprint(got), fmt.Sprint(want))}
}
