package feed

import (
	"fmt"
	"strings"

	"dormouse/codec/format"
	"dormouse/internal/domain/changelog"
)

// CheckLevel returns a format.ErrUpgrade if older nodes in the cluster could evaluate the filter differently.
// inForce is the cluster's current data format version. Call CheckLevel before storing a filter, because any
// node that leads a shard will evaluate the filter.
//
// Below version 4, nodes do not read "heat.T gt 30" as "heat.T.value gt 30", and do not compare source.id
// numerically. As in CheckFor, a user can declare a path to be a custom field by adding a has() condition for
// that path.
func (f Filter) CheckLevel(kinds changelog.Kinds, inForce format.Level) error {
	text := f.query.String()
	for _, c := range comparisons.FindAllStringSubmatch(text, -1) {
		path := c[1]
		operator := c[2]
		literal := c[3]
		action := fmt.Sprintf("use the condition %.100s in a filter", c[0])
		switch {
		case !strings.ContainsAny(literal[:1], "+-.0123456789"):
			continue
		case path == "source.id":
			if operator == "eq" || operator == "ne" {
				continue
			}
		case kinds&changelog.Measurements != 0 && strings.Count(path, ".") == 1 && !strings.Contains(text, "has("+path+")"):
			action += fmt.Sprintf(" (write %.100s.value instead)", path)
		default:
			continue
		}
		return format.Require(inForce, format.Fourth, action)
	}
	return nil
}
