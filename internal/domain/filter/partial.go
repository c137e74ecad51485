package filter

import (
	"fmt"
	"slices"
	"strings"
)

// Excludes reports whether the partially known object o certainly does not match the query, whatever the
// values of its unknown fields. The callback reports whether a top-level field is known.
func (q Query) Excludes(o Object, known func(name string) bool) bool {
	return !q.CanMatch(o, func(p Path) bool { return known(p[0]) })
}

// CanMatch reports whether the partially known object o could match the query for some values of its unknown
// fields. The callback reports whether the field at a path is known.
func (q Query) CanMatch(o Object, known func(Path) bool) bool {
	return q.where == nil || canGive(q.where, true, o, known)
}

// canGive reports whether the condition n could evaluate to result for some values of the unknown
// fields of o. It treats subconditions on unknown fields as independent of each other.
func canGive(n node, result bool, o Object, known func(Path) bool) bool {
	can := func(part node) bool { return canGive(part, result, o, known) }
	combine := func(parts []node, oneDecides bool) bool {
		if oneDecides {
			return slices.ContainsFunc(parts, can)
		}
		return !slices.ContainsFunc(parts, func(part node) bool { return !can(part) })
	}
	switch n := n.(type) {
	case all:
		return combine(n, !result)
	case some:
		return combine(n, result)
	case not:
		return canGive(n.of, !result, o, known)
	case has:
		return slices.ContainsFunc(n, func(p Path) bool { return !known(p) }) || n.match(o) == result
	case *comparison:
		return !known(n.path) || n.match(o) == result
	}
	return true
}

// Remainder describes the condition that is left for the unknown top-level fields of o, after its known fields have been
// evaluated. If two objects have the same remainder, the query treats them alike whenever their unknown fields are equal.
func (q Query) Remainder(o Object, known func(name string) bool) string {
	if q.where == nil {
		return "true"
	}
	return remainder(q.where, o, func(p Path) bool { return known(p[0]) })
}

func remainder(n node, o Object, known func(Path) bool) string {
	switch {
	case !canGive(n, false, o, known):
		return "true"
	case !canGive(n, true, o, known):
		return "false"
	}
	join := func(parts []node, junction, neutral string) string {
		var open []string
		for _, part := range parts {
			text := remainder(part, o, known)
			if text != neutral {
				open = append(open, text)
			}
		}
		return "(" + strings.Join(open, junction) + ")"
	}
	switch n := n.(type) {
	case all:
		return join(n, " and ", "true")
	case some:
		return join(n, " or ", "false")
	case not:
		return "not " + remainder(n.of, o, known)
	}
	return fmt.Sprint(n)
}
