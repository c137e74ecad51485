package web

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"dormouse/internal/domain/search"
)

var townGroups = GroupList{
	{ID: "1", Name: "Old Town", Path: "Old Town"},
	{ID: "2", Name: "Harbour", Path: "Harbour"},
	{ID: "3", Name: "Harbour", Path: "Old Town/Harbour"},
	{ID: "4", Name: "Riverside", Path: "Riverside"},
}

func TestGroupsAreNamedUnlessTheNameIsAmbiguous(t *testing.T) {
	for filter, want := range map[string]string{
		"groupid:1 state:late": `group:"Old Town" state:late`,
		"-groupid:3":           `-group:"Old Town/Harbour"`,
		"groupid:2":            "groupid:2",
		"groupid:9":            "groupid:9",
	} {
		named := townGroups.WithNames(filter)
		if named != want || townGroups.WithIDs(named) != filter {
			t.Errorf("%s: got %s and then %s, want %s", filter, named, townGroups.WithIDs(named), want)
		}
	}
}

func TestATextLeadsToItsGroup(t *testing.T) {
	for filter, want := range map[string]string{
		"group:Old Town state:late": `group:"Old Town" state:late`,
		"batery:3 Old Town pump":    `batery:3 group:"Old Town" pump`,
		"Riverside":                 "group:Riverside",
		"-Riverside":                "-group:Riverside",
		"River":                     "",
		"group:Harbour meter-1":     "",
		`group:"Old Town" quay`:     "",
		`"" , sort:name`:            "",
	} {
		if got := townGroups.Meant(filter); got != want {
			t.Errorf("%s: got %s, want %s", filter, got, want)
		}
	}
}

func TestAFilterIsSplitWhereTheSearchSplitsIt(t *testing.T) {
	for _, filter := range []string{
		`group:"Old Town",Harbour -state:late`, `"say ""a b""" c`, `a"b c"d e`, `a "open quote`, `- a -"b c"`, `"" a`,
		"a\tb\nc\vd\u0085e\u00a0f\u2028g\u3000h", "a\u200bb\ufeffc\x1cd",
	} {
		var got []search.Word
		for _, term := range splitTerms(filter) {
			w, isCondition := parseTerm(term)
			if isCondition {
				got = append(got, w)
			}
		}
		whole, err := search.Parse(filter)
		if err != nil || !reflect.DeepEqual(got, whole.Words) {
			t.Errorf("%q: got %+v, want %+v: %v", filter, got, whole.Words, err)
		}
	}
}

func TestChipsUseTheWordsOfThePages(t *testing.T) {
	for term, want := range map[string]chip{
		"groupid:3,4":      {Label: "Group: Old Town/Harbour or Riverside"},
		"-state:neverSeen": {Label: "State: not Never seen"},
		"attr.floor:3":     {Label: "floor: 3"},
		"fw:<4.2":          {Label: "fw:<4.2"},
		"hw:M2*":           {Label: "hw:M2*"},
		"state:lat":        {Label: "state:lat", Invalid: true},
	} {
		if got := newChip(townGroups, term); got != want {
			t.Errorf("%s: got %+v, want %+v", term, got, want)
		}
	}
}

func TestSuggestionsCompleteTheTypedText(t *testing.T) {
	candidates := append(groupCandidates(townGroups), candidate{key: "hw", kind: "Model", term: "hw:M200", name: "M200"})
	for _, c := range []struct{ chips, text, want string }{
		{"", "river", "group:Riverside"},
		{"*", "river", "group:Riverside"},
		{"", "state:late group:Old T", `state:late group:"Old Town"|state:late group:"Old Town/Harbour"`},
		{"group:Riverside", "old town", `group:Riverside,"Old Town"|group:Riverside,"Old Town/Harbour"`},
		{"group:Riverside", "river", "group:Riverside"},
		{"group:Riverside", "-harbour", `group:Riverside -groupid:2|group:Riverside -group:"Old Town/Harbour"`},
		{"pump", "model:", "pump hw:M200"},
		{"", "urn:imei:1", ""},
	} {
		var got []string
		for _, choice := range readings(c.chips, c.text)[0].choices(townGroups, candidates) {
			got = append(got, choice.Filter)
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("%q and %q: got %q, want %q", c.chips, c.text, got, c.want)
		}
	}
}

func TestSuggestionsSayThatThereAreMore(t *testing.T) {
	var streets []candidate
	for i := range maxSuggestions + 2 {
		name := fmt.Sprint("Street", i)
		streets = append(streets, candidate{key: "group", kind: "Group", term: "group:" + name, name: name})
	}
	for text, want := range map[string]termChoice{
		"str":       {Kind: "Group", Name: "47 more …", Filter: "pump", Text: "group:str"},
		"group:str": {Kind: "Group", Name: "2 more …", Detail: "Type to narrow the list", Filter: "pump", Text: "group:str"},
	} {
		list := readings("pump", text)[0].choices(nil, streets)
		if got := list[len(list)-1]; got != want {
			t.Errorf("%s: the last suggestion is %+v, want %+v", text, got, want)
		}
	}
}
