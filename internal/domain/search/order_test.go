package search

import "testing"

func TestOrderNames(t *testing.T) {
	for typed, want := range map[string]string{
		"": "", "sort:next": "sort:next", "sort:Battery": "sort:battery", "sort:-battery": "sort:-battery", "-sort:battery": "sort:-battery", "sort:firmware": "sort:fw",
		"sort:3303/1/5700": "sort:/3303/1/5700", "sort:-/3/0/7/1 kiel": "kiel sort:-/3/0/7/1", "sort:/3/0/9 sort:seen": "sort:seen",
	} {
		if s, err := Parse(typed); err != nil || len(s.Unknown) > 0 || s.String() != want {
			t.Errorf("%s: %q, %v, %v", typed, s.String(), s.Unknown, err)
		}
	}
}

func TestCompareTexts(t *testing.T) {
	ascending := []string{"", "-", "9", "10", "hall", "Hall 2", "hall 2b", "Hall 10", "Halle", "Ärzte"}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := CompareTexts(a, b); (got < 0) != (i < j) || (got > 0) != (i > j) {
				t.Errorf("%q and %q: %d", a, b, got)
			}
		}
	}
}
