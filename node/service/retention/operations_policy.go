package retention

import (
	"slices"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// OperationPolicy determines how long one tenant keeps finished operations.
type OperationPolicy struct {
	DefaultDays int64                    // for operations that match no rule; 0 keeps them
	Rules       []platform.RetentionRule // only those for operations
}

// daysOf returns the retention period of an operation, or 0 if it is kept. Each matching rule that another one
// narrows is ignored, and the longest of the rest applies.
func (p *OperationPolicy) daysOf(op *operations.Operation) int64 {
	var matching []*platform.RetentionRule
	for i := range p.Rules {
		if matches(&p.Rules[i], op) {
			matching = append(matching, &p.Rules[i])
		}
	}
	if len(matching) == 0 {
		return p.DefaultDays
	}
	longest := int64(0)
	for _, r := range matching {
		if !slices.ContainsFunc(matching, func(other *platform.RetentionRule) bool { return narrows(other, r) }) {
			longest = max(longest, r.MaximumAge)
		}
	}
	return longest
}

func (p *OperationPolicy) hasRuleFor(op *operations.Operation) bool {
	return slices.ContainsFunc(p.Rules, func(r platform.RetentionRule) bool { return matches(&r, op) })
}

// narrows reports whether the rule a has all the conditions of the rule b, and more.
func narrows(a, b *platform.RetentionRule) bool {
	hasAll := (b.Source == "*" || b.Source == a.Source) && (b.Fragment == "*" || b.Fragment == a.Fragment)
	return hasAll && (a.Source != b.Source || a.Fragment != b.Fragment)
}

// Cutoff returns the time, in Unix milliseconds, such that a finished operation has expired if it ended earlier.
func (p *OperationPolicy) Cutoff(op *operations.Operation, now time.Time) int64 {
	days := p.daysOf(op)
	if days == 0 {
		return 0
	}
	return now.AddDate(0, 0, -int(days)).UnixMilli()
}

// CoversAll reports whether every finished operation expires at some time.
func (p *OperationPolicy) CoversAll() bool {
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
