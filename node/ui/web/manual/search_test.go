package manual

import (
	"slices"
	"strings"
	"testing"
)

func TestSearch(t *testing.T) {
	for query, want := range map[string]string{
		"Revoke a certificate": "/certificates#revoke-a-certificate",
		"silence":              "/alarm-rule-reference#silence",
		"glossary":             "/glossary",
		`"boot loops"`:         "/firmware#boot-loops",
		"fwUpdateMinBattery":   "/firmware-reference#device-settings",
	} {
		if hits := Search(query, false); len(hits) == 0 || hits[0].Address != Root+want {
			t.Errorf("%s finds %+v", query, hits)
		}
	}
	if got := Search("fwUpdateMinBattery", false)[0].Excerpt; !strings.HasPrefix(got, "fwUpdateMinBattery · 0 · The update waits while") {
		t.Errorf("the excerpt is %q", got)
	}
	for query, want := range map[string]int{"": 0, "  ": 0, "device xyzzy": 0, "</td>": 0, "device": MaxHits} {
		if got := len(Search(query, false)); got != want {
			t.Errorf("%q has %d hits, want %d", query, got, want)
		}
	}
}

func TestDevelopmentIsSearchedOnlyOnRequest(t *testing.T) {
	for query, prefix := range map[string]string{"golden bytes": "/formats/", "pebble": "/decisions/", "make bench": "/benchmarks"} {
		for _, asked := range []bool{false, true} {
			found := slices.ContainsFunc(Search(query, asked), func(h Hit) bool { return strings.HasPrefix(h.Address, Root+prefix) })
			if found != asked {
				t.Errorf("Search(%q, %t) finds %s: %t", query, asked, prefix, found)
			}
		}
	}
}
