package groups

import (
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

func below(name string, parents ...ids.Object) Group {
	return Group{Name: name, Parents: parents, Created: 1}
}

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
