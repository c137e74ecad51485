package fleet

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/provision"
	"dormouse/codec/words"
	"dormouse/node/roster"
)

// maxCounted bounds the values of a word that a node counts one by one; the other devices are
// counted together.
const maxCounted = 1000

// census counts devices by the values of filter words: first the word, then the value. The
// value "" is that of all others.
type census map[string]map[string]int64

// add counts devices that are alike, and in the named groups.
func (c census) add(class *roster.Class, groups []string) {
	class.Each(func(key words.Key, value string) { c.count(key.String(), value, class.Count) })
	for _, name := range groups {
		c.count(words.Group.String(), name, class.Count)
	}
}

func (c census) count(word, value string, n int64) {
	values := c[word]
	if values == nil {
		values = map[string]int64{}
		c[word] = values
	}
	if _, known := values[value]; !known && len(values) >= maxCounted {
		value = ""
	}
	values[value] += n
}

// sum adds that of another node.
func (c census) sum(other census) {
	for word, values := range other {
		for _, value := range slices.SortedFunc(maps.Keys(values), func(a, b string) int { return cmp.Or(cmp.Compare(values[b], values[a]), cmp.Compare(a, b)) }) {
			c.count(word, value, values[value])
		}
	}
}

// tree is the groups of a tenant by their IDs.
type tree map[ids.Object]branch

type branch struct {
	Name    string       `json:"name"`
	Parents []ids.Object `json:"parents,omitempty"`
}

// namesOf are the names of the groups and of all in which they are, each once.
func (t tree) namesOf(groups []ids.Object) (names []string) {
	for _, group := range groups {
		names = append(names, t.above(group)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// above are the names of a group and of all in which it is.
func (t tree) above(group ids.Object) (names []string) {
	seen := map[ids.Object]bool{}
	for next := []ids.Object{group}; len(next) > 0; next = next[1:] {
		b, known := t[next[0]]
		if !known || seen[next[0]] {
			continue
		}
		seen[next[0]] = true
		names, next = append(names, b.Name), append(next, b.Parents...)
	}
	return names
}

// below are the groups that a value of the word for groups stands for, with all groups in
// them, ascending.
func (t tree) below(v *words.Value) []ids.Object {
	in := map[ids.Object]bool{}
	for grown := true; grown; {
		grown = false
		for id, b := range t {
			if !in[id] && (slices.ContainsFunc(provision.GroupSpellings(b.Name), v.Like) || slices.ContainsFunc(b.Parents, func(p ids.Object) bool { return in[p] })) {
				in[id], grown = true, true
			}
		}
	}
	return slices.Sorted(maps.Keys(in))
}
