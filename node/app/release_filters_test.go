package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/searchtest"
	"dormouse/node/app/apptest"
	"dormouse/node/service/coverage"
)

// sampleTerms returns a term of each kind that the filter language has.
func sampleTerms(t *testing.T) (terms []string) {
	for line := range strings.Lines(string(must[[]byte](t)(os.ReadFile("../../internal/domain/search/testdata/terms.txt")))) {
		if line[0] != '#' {
			terms = append(terms, strings.TrimSpace(line[1:]))
		}
	}
	return terms
}

// addFilterFleet adds devices that the sample terms tell apart.
func (c caller) addFilterFleet(at *mate) {
	groups := map[string][]any{}
	for i := range 12 { // so that each node of a cluster owns some
		name := fmt.Sprint([]string{"low-", "high-"}[i%2], i)
		d, id := c.addDevice(at, name)
		code, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(int64(10 + i%2*80))})
		check(c.t, expected(code, coap.Changed, err))
		c.do(http.MethodPut, fmt.Sprintf("%s/%v", platform.ObjectsPath, id),
			fmt.Sprintf(`{"c8y_Hardware":{"model":"M%d00","hardwareVersion":"%c"},"c8y_Firmware":{"version":"4.%d.0"}}`, 1+i%2, 'B'+i%3, 1+i%3))
		group := []string{"Harbour", "Old town", "!spare"}[i%3]
		groups[group] = append(groups[group], id)
	}
	for name, members := range groups {
		c.addGroup(name, members...)
	}
	for term, want := range map[string]int{"battery:<30": 6, "hw:M200": 6, "fw:<4.2": 4, "group:Harbour": 4} {
		check(c.t, apptest.Eventually(func() error {
			if got := c.search(term); strings.Count(got, "-") != want {
				return fmt.Errorf("%s finds %s, want %d devices", term, got, want)
			}
			return nil
		}))
	}
}

const searchRejected = "status 409"

// search returns the names of the devices that a filter finds, or else a text that says what is wrong.
// The names are sorted, unless the filter sorts by name itself.
func (c caller) search(filter string) (result string) {
	c.t.Helper()
	parsed := must[search.Search](c.t)(search.Parse(filter))
	check(c.t, apptest.Eventually(func() error {
		r := must[apptest.Reply](c.t)(c.api.Do(http.MethodGet, platform.DevicesPath+"?q="+url.QueryEscape(filter), ""))
		var found struct {
			Devices          []struct{ Name string }
			Unknown, Missing []any
			Counting         int
		}
		if r.Status == http.StatusOK {
			check(c.t, json.Unmarshal(r.Body, &found))
		}
		var names []string
		for _, d := range found.Devices {
			names = append(names, d.Name)
		}
		if !strings.Contains(filter, "sort") || !strings.Contains(filter, "name") {
			slices.Sort(names)
		}
		switch result = fmt.Sprint(names); {
		case r.Status == http.StatusServiceUnavailable, found.Counting > 0, found.Missing != nil:
			return fmt.Errorf("the result for %s is incomplete: %s", filter, r.Body)
		case r.Status != http.StatusOK:
			result = fmt.Sprint("status ", r.Status)
		case found.Unknown != nil && len(parsed.Doubtful) == 0: // a doubtful term is reported, but is still a text to find
			result = "an unknown term"
		}
		return nil
	}))
	return result
}

// acceptsInBulkOperation reports whether a node stores a filter. It may only reject it because of the upgrade.
func (c caller) acceptsInBulkOperation(filter string) bool {
	c.t.Helper()
	body := fmt.Sprintf(`{"filter":%q,"startDate":%q,"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`,
		"type:* "+filter, time.Now().Add(24*time.Hour).UTC().Format(time.RFC3339))
	r := must[apptest.Reply](c.t)(c.api.Do(http.MethodPost, platform.BulkOperationsPath, body, platform.ConfirmHeader, coverage.UnmatchedExclusion))
	if r.Status == http.StatusUnprocessableEntity && strings.Contains(filter, "4711") {
		return true // the format level allows the term, but no group has the sample ID
	}
	if r.Status != http.StatusCreated && r.Status != http.StatusConflict {
		c.t.Errorf("a bulk operation for %s: %d %s", filter, r.Status, r.Body)
	}
	if r.Status == http.StatusCreated { // a tenant can have only 100 unfinished bulk operations
		c.do(http.MethodDelete, strings.TrimPrefix(r.Header.Get("Location"), c.api.Base), "")
	}
	return r.Status == http.StatusCreated
}

// TestFiltersBetweenReleases asks a node of the last release for thousands of filter terms, and then asks this program
// on the same data, before the upgrade is finalized. Each term that this program would store, and each normalized
// term that it would send to another node, must have found the same devices in the release.
func TestFiltersBetweenReleases(t *testing.T) {
	r := lastRelease(t)
	m := newMate(t, "one", slices.Concat(releaseFlags, []string{"--finalize-after", "never"})...)
	shareSeal(t, m)
	m.binary = r.program
	m.start()
	m.serves()
	c := createTenant(t, m, "acme")
	c.addFilterFleet(m)

	normalized, released := map[string]string{}, map[string]string{}
	for _, term := range slices.Concat(sampleTerms(t), searchtest.Spellings()) {
		s := must[search.Search](t)(search.Parse(term))
		if len(s.Unknown) > 0 {
			continue
		}
		normalized[term] = s.String()
		for _, text := range []string{term, s.String()} {
			if _, asked := released[text]; !asked {
				released[text] = c.search(text)
			}
		}
	}

	m.terminate()
	m.binary = os.Args[0]
	m.start()
	m.serves()
	for term, sent := range normalized {
		got := c.search(term)
		switch {
		case strings.Contains(term, "waiting"), strings.Contains(term, "seen:>90s"): // they depend on the time
		case got != released[term] && c.acceptsInBulkOperation(term):
			t.Errorf("%s finds %s, and in the release %s", term, got, released[term])
		case got != searchRejected && got != released[sent]:
			t.Errorf("%s finds %s, and is sent as %s, which in the release finds %s", term, got, sent, released[sent])
		}
	}
	t.Logf("%d terms were compared", len(normalized))
}
