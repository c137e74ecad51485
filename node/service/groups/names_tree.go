package groups

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Group is a device group. Its JSON is sent between nodes.
type Group struct {
	Name    string       `json:"name"`
	Parents []ids.Object `json:"parents,omitempty"` // may include objects that are not groups
	Created int64        `json:"-"`                 // Unix milliseconds; 0 if a node of the last release has listed the group
}

// Tree holds the device groups that a user can see, by ID.
type Tree map[ids.Object]Group

// Path returns the path of a group through its first parents.
func (t Tree) Path(id ids.Object) string {
	var names []string
	for range t { // no path is longer, unless it is a cycle
		g := t[id]
		names = append(names, g.Name)
		parent := slices.IndexFunc(g.Parents, t.Has)
		if parent < 0 {
			break
		}
		id = g.Parents[parent]
	}
	slices.Reverse(names)
	return strings.Join(names, "/")
}

// Has reports whether the tree has a group with the given ID.
func (t Tree) Has(id ids.Object) bool {
	_, exists := t[id]
	return exists
}

// With returns a copy of the tree in which one group is replaced.
func (t Tree) With(id ids.Object, g Group) Tree {
	changed := Tree{}
	maps.Copy(changed, t)
	changed[id] = g
	return changed
}

// Match returns the sorted IDs of the groups that v, a value of the search term "group:", refers to. Their
// subgroups are not included. The value is tried as an ID, then as a name, and then as a path from the top of the
// tree. Letter case and the kind and number of spaces do not matter.
func (t Tree) Match(v *search.Value) []ids.Object {
	if id := v.GroupID(); t.Has(id) {
		return []ids.Object{id}
	}
	if found := t.named(v.Text, v.Open); len(found) > 0 || !strings.Contains(v.Text, "/") {
		return found
	}
	return t.atPath(strings.Split(v.Text, "/"), v.Open)
}

// pattern returns the value that matches normalized names.
func pattern(text string, isPrefix bool) *search.Value {
	v := &search.Value{Text: provision.GroupName(text), Open: isPrefix}
	if isPrefix && strings.TrimRightFunc(text, unicode.IsSpace) != text { // "Hall "* must not match Hallway
		v.Text += " "
	}
	return v
}

func (t Tree) named(text string, isPrefix bool) (found []ids.Object) {
	wanted := pattern(text, isPrefix)
	for id, g := range t {
		if wanted.Like(provision.GroupName(g.Name)) {
			found = append(found, id)
		}
	}
	slices.Sort(found)
	return found
}

// atPath returns the groups at a path that has been split at its slashes. A name that itself contains slashes
// takes several parts of the path.
func (t Tree) atPath(parts []string, isPrefix bool) (found []ids.Object) {
	type position struct {
		group ids.Object
		used  int // the number of parts that lead to the group
	}
	children := t.children()
	seen := map[position]bool{}
	for queue := []position{{}}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		for _, id := range children[at.group] {
			next := position{id, at.used + 1 + strings.Count(t[id].Name, "/")}
			if isPrefix {
				next.used = min(next.used, len(parts))
			}
			if next.used > len(parts) || seen[next] {
				continue
			}
			isLast := next.used == len(parts)
			if !pattern(strings.Join(parts[at.used:next.used], "/"), isPrefix && isLast).Like(provision.GroupName(t[id].Name)) {
				continue
			}
			seen[next] = true
			if isLast {
				found = append(found, id)
			} else {
				queue = append(queue, next)
			}
		}
	}
	slices.Sort(found)
	return found
}

// children returns the direct subgroups of each group. The key 0 has the topmost groups.
func (t Tree) children() map[ids.Object][]ids.Object {
	children := map[ids.Object][]ids.Object{}
	for id, g := range t {
		for _, parent := range g.Parents {
			children[parent] = append(children[parent], id)
		}
		if !slices.ContainsFunc(g.Parents, t.Has) {
			children[0] = append(children[0], id)
		}
	}
	return children
}

// WithSubgroups returns the sorted IDs of the given groups and of all groups below them.
func (t Tree) WithSubgroups(groups []ids.Object) []ids.Object {
	children := t.children()
	seen := map[ids.Object]bool{}
	for queue := slices.Clone(groups); len(queue) > 0; queue = queue[1:] {
		if id := queue[0]; !seen[id] {
			seen[id] = true
			queue = append(queue, children[id]...)
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// Missing returns the error for a group value that matches no group.
func Missing(v *search.Value) error {
	if v.Open {
		return api.Refuse(api.ErrUnprocessable, "No group matches %.100q.", v.Text+"*")
	}
	return api.Refuse(api.ErrUnprocessable, "The group %.100q does not exist.", v.Text)
}

// without returns the groups that are not among the others.
func without(groups, others []ids.Object) []ids.Object {
	others = slices.Sorted(slices.Values(others))
	return slices.DeleteFunc(slices.Clone(groups), func(id ids.Object) bool {
		_, found := slices.BinarySearch(others, id)
		return found
	})
}
