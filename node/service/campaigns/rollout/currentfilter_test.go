package rollout

import (
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
)

// A retry copies the filters of its parent, whose groups may have been renamed since its start.
func TestCurrentFilter(t *testing.T) {
	names := groups.Tree{1: {Name: "Clinic"}, 2: {Name: "Hospital"}, 3: {Name: "Harbour"}}
	for _, c := range []struct {
		filter string
		pinned search.Groups
		want   string
	}{
		{"hw:A -group:Hospital", search.Groups{"Hospital": {1}}, "hw:A -group:Clinic"},
		{"-group:Hospital", search.Groups{"Hospital": {1, 2}}, "-group:Hospital,Clinic"},
		{"group:H*", search.Groups{"H*": {1, 3}}, "group:H*,Clinic"},
		{"group:H*", search.Groups{"H*": {1}}, "group:H*,Clinic"},
		{"group:Gone", search.Groups{"Gone": {9}}, "group:Gone"},
		{"group:Harbour", nil, "group:Harbour"},
		{"", nil, ""},
	} {
		if got := (Pins{c.filter: c.pinned}).CurrentFilter(c.filter, names); got != c.want {
			t.Errorf("%s with %v becomes %s, want %s", c.filter, c.pinned, got, c.want)
		}
	}
}
