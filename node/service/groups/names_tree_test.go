package groups

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func below(name string, parents ...ids.Object) Group { return Group{name, parents} }

var city = Tree{
	1: below("North"), 2: below("Hospital", 1), 3: below("Ward", 2), 4: below("South"), 5: below("Hospital", 4),
	6: below("Old\u00a0Town", 1, 4), 7: below("South/Hospital"), 8: below("A/B", 1), 9: below("Older"),
}

func parse(t *testing.T, filter string) *search.Search {
	t.Helper()
	s, err := search.Parse(filter)
	if err != nil || len(s.Unknown) > 0 {
		t.Fatalf("%s: %v, %v", filter, s.Unknown, err)
	}
	return &s
}

func TestMatch(t *testing.T) {
	for value, want := range map[string]string{
		"hospital": "[2 5]", "id:5": "[5]", "North/Hospital": "[2]", `"north / hospital"`: "[2]", "/North": "[]",
		"South/Hospital": "[7]", "Hospital/Ward": "[]", "North/A/B": "[8]",
		"North/*": "[2 6 8]", "North/H*": "[2]", `"Old  Town"`: "[6]", `"South/Old Town"`: "[6]",
		`"Old "*`: "[6]", "Old*": "[6 9]", "/": "[]", "North//Hospital": "[]",
	} {
		if got := fmt.Sprint(city.Match(&parse(t, "group:"+value).GroupValues()[0])); got != want {
			t.Errorf("%s matches %s, want %s", value, got, want)
		}
	}
}

func TestResolveDependsOnThePurpose(t *testing.T) {
	missing := api.ErrUnprocessable
	for filter, want := range map[string][3]error{ // to show, to store and to act
		"group:North -group:South/Hospital": {},
		"-group:Hospital,Hospitl":           {nil, missing, missing},
		"-groupid:99":                       {nil, missing, missing},
		"group:Future":                      {nil, nil, missing},
		"-group:Test*":                      {nil, nil, missing},
		"-group:North/Hospital":             {},
		`-group:"Old Town"`:                 {},
	} {
		s := parse(t, filter)
		for s.Purpose = range search.ToAct + 1 {
			if _, err := city.Resolve(s); !errors.Is(err, want[s.Purpose]) {
				t.Errorf("%s with the purpose %d: %v", filter, s.Purpose, err)
			}
		}
	}
}

func TestCheckRemoval(t *testing.T) {
	for _, c := range []struct {
		filter    search.StoredFilter
		removed   ids.Object
		isRefused bool
	}{
		{search.StoredFilter{Text: "group:Ward"}, 3, false},
		{search.StoredFilter{Text: "-group:Ward"}, 3, true},
		{search.StoredFilter{Text: "-group:Ward"}, 2, false},
		{search.StoredFilter{Text: "-group:Ward", Stops: true}, 3, false},
		{search.StoredFilter{Text: "-group:Hospital", Stops: true}, 2, true}, // a namesake remains
		{search.StoredFilter{Text: "-group:North", Stops: true}, 3, true},
		{search.StoredFilter{Text: "-group:W*", Stops: true}, 3, true},
		{search.StoredFilter{Text: "-group:North/*"}, 1, true},
		{search.StoredFilter{Text: "group:X", Pinned: search.Groups{"X": {2}}, Excludes: true, Stops: true}, 2, false},
		{search.StoredFilter{Text: "group:X", Pinned: search.Groups{"X": {2}}, Excludes: true, Stops: true}, 3, true},
	} {
		if err := city.CheckRemoval([]ids.Object{c.removed}, c.filter); errors.Is(err, api.ErrConflict) != c.isRefused {
			t.Errorf("removing %d with %+v: %v", c.removed, c.filter, err)
		}
	}
}

func TestKeepPaths(t *testing.T) {
	const filter = "group:North,North/* -group:North/Hospital/Ward"
	if got := city.KeepPaths(filter, 2, city.With(2, below("Hospital", 6))); got != "group:North,North/* -groupid:3" {
		t.Errorf("got %s", got)
	}
}
