package groups

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// MaxPathNames is the maximum number of names in a row's path. The path of a group that is nested more deeply
// begins with an ellipsis.
const MaxPathNames = 16

// TableTree holds the device groups of a tenant with their relations. It is immutable.
type TableTree struct {
	groups   map[ids.Object]Group
	children map[ids.Object][]ids.Object // sorted by name; the key 0 has the topmost groups
}

// NewTableTree arranges groups as a tree. A group is topmost if none of its parents is among the groups.
func NewTableTree(groups map[ids.Object]Group) *TableTree {
	t := &TableTree{groups: make(map[ids.Object]Group, len(groups)), children: map[ids.Object][]ids.Object{}}
	isUnknown := func(id ids.Object) bool { _, known := groups[id]; return !known }
	for id, g := range groups {
		g.Parents = slices.DeleteFunc(slices.Clone(g.Parents), isUnknown)
		t.groups[id] = g
		for _, parent := range g.Parents {
			t.children[parent] = append(t.children[parent], id)
		}
		if len(g.Parents) == 0 {
			t.children[0] = append(t.children[0], id)
		}
	}
	for _, list := range t.children {
		slices.SortFunc(list, func(a, b ids.Object) int {
			return cmp.Or(search.CompareTexts(groups[a].Name, groups[b].Name), cmp.Compare(a, b))
		})
	}
	return t
}

// Has reports whether the tree has a group with the given ID.
func (t *TableTree) Has(id ids.Object) bool {
	_, known := t.groups[id]
	return known
}

// WithSubgroups returns the sorted IDs of a group and of all groups below it.
func (t *TableTree) WithSubgroups(id ids.Object) []ids.Object {
	all := reachable(id, func(id ids.Object) []ids.Object { return t.children[id] })
	slices.Sort(all)
	return all
}

// withAncestors returns the IDs of a group and of all groups above it, each once.
func (t *TableTree) withAncestors(id ids.Object) []ids.Object {
	return reachable(id, func(id ids.Object) []ids.Object { return t.groups[id].Parents })
}

// reachable returns the start, and each group that can be reached from it by calling next repeatedly.
func reachable(start ids.Object, next func(ids.Object) []ids.Object) []ids.Object {
	all := []ids.Object{start}
	seen := map[ids.Object]bool{start: true}
	for i := 0; i < len(all); i++ {
		for _, id := range next(all[i]) {
			if !seen[id] {
				all = append(all, id)
				seen[id] = true
			}
		}
	}
	return all
}

// place is one occurrence of a group in the tree. A nil *place stands for the top of the tree.
type place struct {
	id    ids.Object
	above *place
	level int
}

// placeOf returns the occurrence of a group that is reached through the first parent of each group.
func (t *TableTree) placeOf(id ids.Object) *place {
	p := &place{id: id}
	seen := map[ids.Object]bool{id: true}
	for top := p; ; top = top.above {
		parents := t.groups[top.id].Parents
		if len(parents) == 0 || seen[parents[0]] { // two concurrent changes can form a cycle for a moment
			return p
		}
		top.above = &place{id: parents[0]}
		seen[parents[0]] = true
	}
}

// placesBelow lists the given number of levels below a place, each group followed by its subgroups.
func (t *TableTree) placesBelow(top *place, depth int) (list []*place) {
	expanded := map[ids.Object]bool{}
	var descend func(id ids.Object, from *place, level int)
	descend = func(id ids.Object, from *place, level int) {
		if level >= depth || expanded[id] {
			return
		}
		expanded[id] = true
		for _, child := range t.children[id] {
			p := &place{child, from, level}
			list = append(list, p)
			descend(child, p, level+1)
		}
	}
	if top == nil {
		descend(0, nil, 0)
	} else {
		descend(top.id, top, 0)
	}
	return list
}

// selectPlaces lists the places that a query selects, on all pages.
func (t *TableTree) selectPlaces(top *place, q TableQuery) []*place {
	switch q.Depth {
	case AllLevels:
		return t.placesBelow(top, math.MaxInt)
	case AutoDepth:
		if whole := t.placesBelow(top, math.MaxInt); len(whole) <= q.Size {
			return whole
		}
		list := t.placesBelow(top, 1)
		for depth := 2; ; depth++ { // at the latest, the whole tree is too long
			deeper := t.placesBelow(top, depth)
			if len(deeper) > q.Size {
				return list
			}
			list = deeper
		}
	}
	return t.placesBelow(top, q.Depth)
}

// Table returns the page that a query selects. The parent of the query must be 0 or a group of the tree. The
// counts are used only if the query asks for them.
func (t *TableTree) Table(q TableQuery, counts Counts) Table {
	table := Table{Groups: []TableRow{}}
	row := func(p *place) TableRow {
		r := TableRow{Location: t.location(p), Level: p.level, Subgroups: len(t.children[p.id])}
		if p.above != nil {
			r.ParentID = p.above.id.String()
		}
		if q.WithCounts {
			counts[p.id].copyTo(&r)
		}
		return r
	}
	var top *place
	if q.Parent != 0 {
		top = t.placeOf(q.Parent)
		table.Parent = new(row(top))
		for p := top.above; p != nil; p = p.above {
			table.Ancestors = append(table.Ancestors, t.location(p))
		}
		slices.Reverse(table.Ancestors)
	}
	places := t.selectPlaces(top, q)
	places = places[min(q.Offset, len(places)):]
	if len(places) > q.Size {
		places = places[:q.Size]
		table.Cursor = strconv.Itoa(q.Offset + q.Size)
	}
	for _, p := range places {
		table.Groups = append(table.Groups, row(p))
	}
	return table
}

// Locate returns the name and the path of a group. The path leads through the first parent of each group.
func (t *TableTree) Locate(id ids.Object) Location { return t.location(t.placeOf(id)) }

func (t *TableTree) location(p *place) Location {
	l := Location{ID: p.id.String(), Name: t.groups[p.id].Name}
	var names []string
	for ; p != nil && len(names) < MaxPathNames; p = p.above {
		names = append(names, t.groups[p.id].Name)
	}
	if p != nil {
		names = append(names, "…")
	}
	slices.Reverse(names)
	l.Path = strings.Join(names, "/")
	return l
}
