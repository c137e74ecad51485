package manual

import (
	"slices"
	"strings"
	"testing"
)

func TestSearch(t *testing.T) {
	for query, want := range map[string]string{
		"Revoke a certificate": "/certificates#revoke-a-certificate",
		"silence":              "/alarms#silence",
		"glossary":             "/glossary",
		`"boot loops"`:         "/firmware#boot-loops",
		"fwUpdateMinBattery":   "/firmware#device-settings",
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

func TestSearchUnderstandsEverydayWords(t *testing.T) {
	for query, want := range map[string]string{
		"restore a backup": "/backup#restoring",
		"2fa":              "/logins#second-factor",
		"forgot password":  "/logins#a-lost-password",
	} {
		hits := Search(query, false)
		if at := slices.IndexFunc(hits, func(h Hit) bool { return h.Address == Root+want }); at < 0 || at >= 5 {
			t.Errorf("%q finds %s at position %d of %+v", query, want, at, hits)
		}
	}
}

func TestGuidesRankAboveReferences(t *testing.T) {
	for query, want := range map[string]string{
		"schedules": "/schedules", "backup": "/backup", "alarms": "/alarms", "groups": "/groups", "decoders": "/decoders",
		"firmware": "/firmware", "consumption": "/consumption", "waking": "/waking", "certificates": "/certificates",
		"campaigns": "/campaigns", "tenants": "/logins", "retention": "/data", "subscriptions": "/data-out",
		"profiles": "/desired-state", "audit": "/logins", "command line": "/command-line",
	} {
		first := Search(query, false)[0].Address
		if page, _, _ := strings.Cut(first, "#"); page != Root+want {
			t.Errorf("%q finds %s first, want %s", query, first, want)
		}
	}
}

func TestDevelopmentIsSearchedOnlyOnRequest(t *testing.T) {
	for query, prefix := range map[string]string{"golden bytes": "/formats/", "pebble": "/decisions/", "make compat": "/internals/"} {
		for _, asked := range []bool{false, true} {
			found := slices.ContainsFunc(Search(query, asked), func(h Hit) bool { return strings.HasPrefix(h.Address, Root+prefix) })
			if found != asked {
				t.Errorf("Search(%q, %t) finds %s: %t", query, asked, prefix, found)
			}
		}
	}
}

func TestTermsMatchOtherFormsAndSynonyms(t *testing.T) {
	for _, c := range []struct {
		query, text string
		want        int
	}{
		{"revoking", "Revoke a certificate", 1},
		{"certificates", "Revoke a certificate", 1},
		{"retries", "The node will retry.", 1},
		{"removing", "Deleted devices", 1},
		{"2FA", "A second factor", 1},
		{"k8s", "Kubernetes", 1},
		{"revoke", "Revoke a certificate", 2},
		{"minbattery", "fwUpdateMinBattery", 2},
		{"ota", "The firmware's key", 1},
		{"reboots", "A retention rule", 0},
	} {
		if got := (stemCache{}).prepare(c.text).weigh(parseTerms(c.query)[0], 1); got != c.want {
			t.Errorf("%q in %q weighs %d, want %d", c.query, c.text, got, c.want)
		}
	}
}

func TestEachWordHasOneRowOfSynonyms(t *testing.T) {
	for _, row := range synonyms {
		for _, word := range row {
			if got := withSynonyms(stem(word)); got[0] != stem(row[0]) {
				t.Errorf("%q belongs to %q, but also to %q", word, row, got)
			}
		}
	}
}
