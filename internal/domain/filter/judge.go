package filter

// Partial is an Object for which only some top-level fields are available.
type Partial interface {
	Object
	// Knows reports whether the top-level field name is available, so that Value returns the same
	// result for it as the complete object would.
	Knows(name string) bool
}

// Verdict is the result of evaluating a query against a partially known object.
type Verdict uint8

// The possible results of Query.Judge: the object does not match (No), the result depends on fields
// that are not available (Maybe), or the object matches (Yes).
const (
	No Verdict = iota
	Maybe
	Yes
)

// Judge evaluates the query's conditions against the available fields of o. It returns Maybe if the
// result depends on a field that is not available.
func (q Query) Judge(o Partial) Verdict {
	if q.where == nil {
		return Yes
	}
	return judge(q.where, o)
}

// judge evaluates the condition n against the available fields of o, using three-valued logic.
func judge(n node, o Partial) Verdict {
	switch n := n.(type) {
	case all:
		v := Yes
		for _, c := range n {
			v = min(v, judge(c, o))
			if v == No {
				break
			}
		}
		return v
	case some:
		v := No
		for _, c := range n {
			v = max(v, judge(c, o))
			if v == Yes {
				break
			}
		}
		return v
	case not:
		return Yes - judge(n.of, o)
	case within:
		return Maybe
	case has:
		v := No
		for _, p := range n {
			if !o.Knows(p[0]) {
				v = max(v, Maybe)
			} else if (has{p}).match(o) {
				return Yes
			}
		}
		return v
	case *comparison:
		if !o.Knows(n.path[0]) {
			return Maybe
		}
	}
	if n.match(o) {
		return Yes
	}
	return No
}

// Reads reports whether a condition or the sort order of the query uses the top-level field name.
func (q Query) Reads(name string) bool {
	for _, by := range q.order {
		if by.Path[0] == name {
			return true
		}
	}
	return q.where != nil && reads(q.where, name)
}

// reads reports whether the condition n uses the top-level field name.
func reads(n node, name string) bool {
	switch n := n.(type) {
	case all:
		return some(n).reads(name)
	case some:
		return n.reads(name)
	case not:
		return reads(n.of, name)
	case has:
		for _, p := range n {
			if p[0] == name {
				return true
			}
		}
	case *comparison:
		return n.path[0] == name
	}
	return false
}

func (n some) reads(name string) bool {
	for _, c := range n {
		if reads(c, name) {
			return true
		}
	}
	return false
}
