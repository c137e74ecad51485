package search

import (
	"strings"
	"testing"
)

func TestGroupIDTerm(t *testing.T) {
	groups := Groups{`"id:7"`: {7}, `"id:9"`: {9}, "Kiel": {8}}
	for _, c := range []struct{ typed, canonical, found string }{
		{"groupid:7", "groupid:7", "a"},
		{"GroupID:007,9,", "groupid:7,9", "ab"},
		{"-groupid:7", "-groupid:7", "bc"},
		{"groupid!=9", "-groupid:9", "ac"},
		{"group:id:9", "groupid:9", "b"},
		{"group:id:007", "groupid:7", "a"},
		{"group:id:7,Kiel", `group:"id:7",Kiel`, "ab"},
		{"groupid:5", "groupid:5", ""},
	} {
		s, err := Parse(c.typed)
		found := ""
		for _, name := range []string{"a", "b", "c"} {
			if d := fleet[name]; s.Match(&d, groups, now) {
				found += name
			}
		}
		if err != nil || len(s.Unknown) > 0 || s.String() != c.canonical || found != c.found {
			t.Errorf("%s is %s and finds %q, want %s and %q; %v, %v",
				c.typed, s.String(), found, c.canonical, c.found, s.Unknown, err)
		}
	}
	for _, typed := range []string{"groupid:Kiel", "groupid:0", "groupid:7*", "groupid:<7", "groupid:7,x", "groupid:"} {
		s, _ := Parse(typed)
		if len(s.Words) > 0 || len(s.Unknown) != 1 || !strings.Contains(s.Unknown[0].Text, "groupid:4711") {
			t.Errorf("%s is parsed as %+v", typed, s)
		}
	}
}
