package operationexpiry

import (
	"cmp"
	"slices"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Policy determines how long one tenant keeps finished operations.
type Policy struct {
	DefaultDays int64                    // for operations that match no rule; 0 keeps them
	Rules       []platform.RetentionRule // only those for operations
}

// daysOf returns the retention period of an operation, or 0 if it is kept. The shortest matching rule applies.
func (p *Policy) daysOf(op *operations.Operation) (days int64) {
	for i := range p.Rules {
		if r := &p.Rules[i]; (days == 0 || r.MaximumAge < days) && matches(r, op) {
			days = r.MaximumAge
		}
	}
	return cmp.Or(days, p.DefaultDays)
}

// CoversAll reports whether every finished operation expires at some time.
func (p *Policy) CoversAll() bool {
	return p.DefaultDays > 0 || slices.ContainsFunc(p.Rules, func(r platform.RetentionRule) bool { return r.Source == "*" && r.Fragment == "*" })
}

func matches(r *platform.RetentionRule, op *operations.Operation) bool {
	if source, err := ids.ParseObject(r.Source); r.Source != "*" && (err != nil || source != op.Device) {
		return false
	}
	if r.Fragment == "*" || r.Fragment == "c8y_Command" && op.Text != "" {
		return true
	}
	fragments, _ := platform.ParseFragments([]byte(op.Extra)) // an empty Extra yields no fragments
	return fragments.Get(r.Fragment) != nil
}
