package devicetype

import (
	"fmt"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/rule"
)

// Check validates values that are about to be written to a device against the validation rules of their
// resources. It returns nil if all values are valid. Otherwise the error names the resource and wraps a
// *rule.Broken or rule.ErrTooCostly. A node without a value, which empties a resource, is not checked.
//
// The callback version returns the version of an object on the device, and may be nil if versions are
// unknown.
func (s *Set) Check(nodes []lwm2m.Node, version func(object uint16) lwm2m.Version, last rule.Last) error {
	return s.CheckWithin(new(rule.Budget), nodes, version, last)
}

// CheckWithin validates values like Check, but charges the work to the budget b, which several calls
// can share. The error wraps rule.ErrTooCostly if the budget is too small.
func (s *Set) CheckWithin(b *rule.Budget, nodes []lwm2m.Node, version func(object uint16) lwm2m.Version, last rule.Last) error {
	for _, n := range nodes {
		var v lwm2m.Version
		if version != nil {
			v = version(n.Path.Object())
		}
		r := s.Resource(n.Path, v)
		if r == nil || r.Mapping == nil || n.Value.Kind() == lwm2m.KindNone {
			continue
		}
		if err := r.Mapping.Validation.CheckWithin(b, n.Value, last); err != nil {
			return fmt.Errorf("%s %q: %w", n.Path, r.Name, err)
		}
	}
	return nil
}
