package groups

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// sample has the group Pier below two parents, two groups named Harbour, and a parent that is not a group.
var sample = NewTableTree(map[ids.Object]Group{
	1: {Name: "North"},
	2: {Name: "Harbour", Parents: []ids.Object{1}},
	3: {Name: "Pier", Parents: []ids.Object{2, 5}},
	4: {Name: "Crane", Parents: []ids.Object{3}},
	5: {Name: "south", Parents: []ids.Object{99}},
	6: {Name: "Harbour", Parents: []ids.Object{5}},
	7: {Name: "Zone 10"},
	8: {Name: "Zone 9"},
})

func TestRows(t *testing.T) {
	const top = "North south Zone 9 Zone 10"
	const twoLevels = "North -North/Harbour south -south/Harbour -south/Pier Zone 9 Zone 10"
	const whole = "North -North/Harbour --North/Harbour/Pier ---North/Harbour/Pier/Crane " +
		"south -south/Harbour -south/Pier Zone 9 Zone 10"
	for _, c := range []struct {
		query        TableQuery
		rows, cursor string
	}{
		{TableQuery{Depth: 1, Size: 4}, top, ""},
		{TableQuery{Depth: 2, Size: 50}, twoLevels, ""},
		{TableQuery{Depth: AllLevels, Size: 50}, whole, ""},
		{TableQuery{Depth: AllLevels, Size: 2, Offset: 3}, "---North/Harbour/Pier/Crane south", "5"},
		{TableQuery{Depth: 1, Size: 2, Offset: 40}, "", ""},
		{TableQuery{Depth: AutoDepth, Size: 50}, whole, ""},
		{TableQuery{Depth: AutoDepth, Size: 7}, twoLevels, ""},
		{TableQuery{Depth: AutoDepth, Size: 6}, top, ""},
		{TableQuery{Depth: AutoDepth, Size: 1}, "North", "1"},
		{TableQuery{Parent: 5, Depth: AllLevels, Size: 50}, "south/Harbour south/Pier -south/Pier/Crane", ""},
		{TableQuery{Parent: 4, Depth: AutoDepth, Size: 50}, "", ""},
	} {
		table := sample.Table(c.query, nil)
		var rows []string
		for _, r := range table.Groups {
			rows = append(rows, strings.Repeat("-", r.Level)+r.Path)
		}
		if got := strings.Join(rows, " "); got != c.rows || table.Cursor != c.cursor {
			t.Errorf("%+v: %q with cursor %q, want %q with %q", c.query, got, table.Cursor, c.rows, c.cursor)
		}
	}
}

func TestParentAndAncestors(t *testing.T) {
	got, _ := json.Marshal(sample.Table(TableQuery{Parent: 3, Depth: 1, Size: 5}, nil))
	const want = `{"groups":[{"id":"4","name":"Crane","path":"North/Harbour/Pier/Crane","parentId":"3",` +
		`"level":0,"subgroups":0,"devices":0}],` +
		`"parent":{"id":"3","name":"Pier","path":"North/Harbour/Pier","parentId":"2","level":0,"subgroups":1,"devices":0},` +
		`"ancestors":[{"id":"1","name":"North","path":"North"},{"id":"2","name":"Harbour","path":"North/Harbour"}]}`
	if string(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := sample.WithSubgroups(5); !slices.Equal(got, []ids.Object{3, 4, 5, 6}) {
		t.Errorf("south with its subgroups is %v", got)
	}
}

func TestCyclesAndLongChainsEnd(t *testing.T) {
	cycle := NewTableTree(map[ids.Object]Group{1: below("a", 2), 2: below("b", 1)})
	if table := cycle.Table(TableQuery{Parent: 1, Depth: AllLevels, Size: 9}, nil); len(table.Groups) != 2 {
		t.Errorf("a cycle gives %+v", table)
	}
	chain := map[ids.Object]Group{}
	for id := ids.Object(1); id <= 20; id++ {
		chain[id] = below(id.String(), id-1)
	}
	path := NewTableTree(chain).Table(TableQuery{Parent: 20, Depth: 1, Size: 1}, nil).Parent.Path
	if path != "…/5/6/7/8/9/10/11/12/13/14/15/16/17/18/19/20" {
		t.Errorf("a long path is %s", path)
	}
}

func TestEachDeviceCountsOncePerGroup(t *testing.T) {
	if len(search.States) != len(Count{}.States) {
		t.Fatal("Count must have a number for each state")
	}
	late, lost := slices.Index(search.States, "late"), slices.Index(search.States, "lost")
	one, another := NewCounter(sample), NewCounter(sample)
	one.Add([]ids.Object{1, 2, 4}, late, [4]int{0, 2, 0, 1})
	one.Add([]ids.Object{6, 99}, lost, [4]int{})
	one.Add(nil, lost, [4]int{5, 0, 0, 0})
	another.Add([]ids.Object{3}, lost, [4]int{0, 1, 0, 0})
	counts := one.Take(nil)
	counts.Merge(another.Take(nil))

	got := map[string]string{}
	for _, r := range sample.Table(TableQuery{Depth: AllLevels, Size: 50, WithCounts: true}, counts).Groups {
		got[r.Path] = fmt.Sprint(r.Devices, r.States["late"], r.States["lost"],
			r.Alarms["critical"], r.Alarms["major"], r.Alarms["warning"])
	}
	for path, want := range map[string]string{
		"North": "2 1 1 0 3 1", "North/Harbour": "2 1 1 0 3 1", "North/Harbour/Pier/Crane": "1 1 0 0 2 1",
		"south": "3 1 2 0 3 1", "south/Harbour": "1 0 1 0 0 0", "Zone 9": "0 0 0 0 0 0",
	} {
		if got[path] != want {
			t.Errorf("%s: %s, want %s", path, got[path], want)
		}
	}
}

// Counts are a format between nodes (docs/formats/calls.md).
func TestEncodingOfCounts(t *testing.T) {
	got, _ := json.Marshal(Counts{7: {States: [9]int64{3: 2}, Alarms: [4]int64{1: 5}}})
	if want := `{"7":{"states":[0,0,0,2,0,0,0,0,0],"alarms":[0,5,0,0]}}`; string(got) != want {
		t.Errorf("%s, want %s", got, want)
	}
}
