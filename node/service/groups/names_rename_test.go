package groups

import (
	"strings"
	"testing"

	"dormouse/internal/domain/search"
)

func TestRename(t *testing.T) {
	full := "group:Harbour " + strings.Repeat("x,", search.MaxValues-2) + "x"
	for _, c := range []struct{ filter, from, to, prepared, finished string }{
		{"group:Harbour", "Harbour", "Docks", "group:Harbour,Docks", "group:Docks"},
		{"battery<30  -GROUP=harbour,Depot Harbour", "Harbour", `Pier "7", north`,
			`battery<30  -group:harbour,Depot,"Pier ""7"", north" Harbour`, `battery<30  -group:Depot,"Pier ""7"", north" Harbour`},
		{"group:Harbour -group:Depot group:Harbour", "Harbour", "A*", `group:Harbour,"A*" -group:Depot group:Harbour,"A*"`, `group:"A*" -group:Depot group:"A*"`},
		{"group:Su\u0308d", "S\u00fcd", "Docks", "group:Su\u0308d,Docks", "group:Docks"},
		{"group:Har*", "Harbour", "Docks", "group:Har*,Docks", "group:Har*,Docks"},
		{"group:Har*", "Harbour", "Harbour 2", "group:Har*", "group:Har*"},
		{"group:Harbour", "Harbour", "HARBOUR", "group:Harbour", "group:Harbour"},
		{"group:Depot", "Depot", "Docks", "group:Depot,Docks", "group:Depot,Docks"}, // another group keeps the old name
		{"group:Harbour", "Harbour", "depot", `group:Harbour,"id:7"`, "groupid:7"},
		{"group:id:7", "Depot", "Docks", "group:id:7", "group:id:7"},
		{"group:Depot type:Harbour", "Harbour", "Docks", "group:Depot type:Harbour", "group:Depot type:Harbour"},
		{"group:Depot", "Harbour", "Depot", "groupid:8", "groupid:8"},
		{"-group:Harbour/Quay", "Harbour", "Docks", "-group:Harbour/Quay,Docks/Quay", "-group:Docks/Quay"},
		{"group:Harbour/*", "Harbour", "Docks", "group:Harbour/*,Docks/*", "group:Docks/*"},
		{"*", "Harbour", "Docks", "*", "*"},
		{full, "Harbour", "Docks", full, strings.Replace(full, "Harbour", "Docks", 1)},
	} {
		r := NewRename(Tree{8: below("Depot"), 9: below("Quay", 7)}, 7, c.from, c.to)
		if got := r.Prepare(c.filter); got != c.prepared {
			t.Errorf("%s is prepared for %s as %s, want %s", c.filter, c.to, got, c.prepared)
		}
		for _, filter := range []string{c.prepared, c.finished} {
			if got := r.Finish(filter); got != c.finished {
				t.Errorf("%s is finished for %s as %s, want %s", filter, c.to, got, c.finished)
			}
		}
	}
}
