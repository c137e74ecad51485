package search

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/ids"
)

// GroupIDKey is the key of the search term that selects device groups by their IDs, as in groupid:4711. The term
// is parsed into a Word with the key Group, whose values are those of [GroupByID].
const GroupIDKey = "groupid"

func isGroupIDKey(name string) bool { return strings.EqualFold(name, GroupIDKey) }

// InGroup returns the search for the devices in the group with the given ID and in its subgroups.
func InGroup(id ids.Object) Search {
	return Search{Words: []Word{{Key: Group, Values: []Value{GroupByID(id)}}}}
}

// readGroupID parses one value of a term with the key GroupIDKey. For an invalid value, the result why is an
// error message.
func readGroupID(t text) (v Value, why string) {
	id, err := ids.ParseObject(t.said)
	if err != nil || id == 0 || t.star {
		return v, fmt.Sprintf("%q is not the ID of a group. Write the ID as in groupid:4711, or the name as in %s.",
			t.typed(), examples[Group])
	}
	return GroupByID(id), ""
}

// selectsGroupsByID reports whether w is a group term in which every value is an ID.
func (w *Word) selectsGroupsByID() bool {
	isName := func(v Value) bool { return v.GroupID() == 0 }
	return w.Key == Group && len(w.Values) > 0 && !slices.ContainsFunc(w.Values, isName)
}

// appendGroupIDs appends a term for which selectsGroupsByID is true, without its negation.
func (w *Word) appendGroupIDs(dst []byte) []byte {
	dst = append(dst, GroupIDKey...)
	separator := byte(':')
	for _, v := range w.Values {
		dst = append(append(dst, separator), v.GroupID().String()...)
		separator = ','
	}
	return dst
}
