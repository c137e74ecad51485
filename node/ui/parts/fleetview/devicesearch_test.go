package fleetview

import (
	"strings"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func TestWrongWordsAreMarked(t *testing.T) {
	const typed = "kiel batery:<10  state:lat colour:red"
	f := newFilterField(typed, parsed(t, typed).Unknown)
	var text, marked, instead []string
	for _, p := range f.Parts {
		text = append(text, p.Text)
		if p.Wrong {
			marked = append(marked, p.Text)
		}
	}
	for _, w := range f.Wrong {
		instead = append(instead, w.Instead)
	}
	if strings.Join(text, "") != typed || strings.Join(marked, "|") != "batery:<10|state:lat" ||
		strings.Join(instead, "|") != "battery:<10|state:late" {
		t.Errorf("%q, marked %q, instead %q", text, marked, instead)
	}
}

func TestCompletions(t *testing.T) {
	all := api.Census{By: map[string]map[string]int64{
		"state": {"late": 2, "neverSeen": 7}, "cell": {"262-01-4711": 3}, "group": {"Hall 7": 1},
	}}
	var got []string
	for _, c := range FilterSuggestions(parsed(t, "kiel state:late"), all) {
		got = append(got, c.Value+" "+c.Name)
	}
	want := "kiel state:late cell:262-01-4711 3 devices|kiel state:late group:\"Hall 7\" 1 device"
	if strings.Join(got, "|") != want {
		t.Errorf("%q", got)
	}
	if got := FilterSuggestions(parsed(t, ""), all); len(got) != 4 || got[0].Value != "state:neverSeen" {
		t.Errorf("%+v", got)
	}
}

func parsed(t *testing.T, typed string) search.Search {
	t.Helper()
	s, err := search.Parse(typed)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
