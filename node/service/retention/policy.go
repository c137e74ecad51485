package retention

import (
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/telemetry"
)

// rule is the stored form of a retention rule.
type rule struct {
	platform.RetentionRule
	// Members says whether the source is a group. It is nil in a rule that was saved below format level 8.
	Members *bool `json:"members,omitempty"`
}

// source returns the managed object that the rule names, or 0.
func (r *rule) source() ids.Object {
	id, err := ids.ParseObject(r.Source)
	if err != nil {
		return 0
	}
	return id
}

// conditions returns what the rule selects.
func (r *rule) conditions() telemetry.Rule {
	return telemetry.Rule{Data: dataOf(r.DataType), Type: wildcardToEmpty(r.Type), Fragment: wildcardToEmpty(r.Fragment), Source: r.source()}
}

// isGeneral reports whether the rule matches all data of its kinds.
func (r *rule) isGeneral() bool {
	return wildcardToEmpty(r.Type)+wildcardToEmpty(r.Fragment)+wildcardToEmpty(r.Source) == ""
}

// narrows reports whether r has all the conditions of another rule, and more.
func (r *rule) narrows(other *rule) bool { return new(r.conditions()).Narrows(new(other.conditions())) }

// SelectSameData reports whether two rules differ at most in their periods.
func SelectSameData(a, b *platform.RetentionRule) bool {
	same := func(a, b string) bool { return wildcardToEmpty(a) == wildcardToEmpty(b) }
	return dataOf(a.DataType) == dataOf(b.DataType) && same(a.Type, b.Type) && same(a.Fragment, b.Fragment) && same(a.Source, b.Source)
}

// policy decides for how long a tenant's data is kept.
type policy struct {
	defaults     platform.RetentionDefaults
	rules        []rule
	hasNoDefault bool // data that matches no rule does not expire
}

// only returns a policy that gives no data a period, except for the data that matches the rule r.
func (p policy) only(r rule) policy {
	return policy{rules: []rule{r}, hasNoDefault: true}
}

func (p policy) with(r rule) policy {
	p.rules = append(slices.Clone(p.rules), r)
	return p
}

func (p policy) without(isRemoved func(rule) bool) policy {
	p.rules = slices.DeleteFunc(slices.Clone(p.rules), isRemoved)
	return p
}

// precedes reports whether r rather than the other rule applies to data that matches both.
func (r *rule) precedes(other *rule) bool {
	return r.narrows(other) || !other.narrows(r) && r.MaximumAge > other.MaximumAge
}

// reach tells what a rule does with the members of its source. A rule from before format level 8 did not apply to them, so
// it must not begin to expire their data.
func (r *rule) reach() telemetry.Reach {
	switch {
	case r.source() == 0 || r.DataType == platform.RetainedOperations:
		return telemetry.OnlySource
	case r.Members == nil:
		return telemetry.LengthensMembers
	case *r.Members:
		return telemetry.Members
	}
	return telemetry.OnlySource
}

// cutoff returns the time, in Unix milliseconds, before which data with the given period has expired.
func cutoff(now time.Time, days int64) int64 {
	return max(0, now.AddDate(0, 0, -int(days)).UnixMilli())
}

// cutoffs converts the rules for measurements, events and alarms into cutoff times relative to now. Data that matches no rule
// is kept for Days days.
func (p policy) cutoffs(now time.Time) telemetry.Kept {
	k := telemetry.Kept{BySpecificity: true}
	var general [3]*rule
	for i := range p.rules {
		r := &p.rules[i]
		c := r.conditions()
		switch {
		case c.Data == operationData:
		case r.isGeneral():
			for j := range general {
				if c.Data&(1<<j) != 0 && (general[j] == nil || r.precedes(general[j])) {
					general[j] = r
				}
			}
		case c.Source != 0 || wildcardToEmpty(r.Source) == "": // otherwise no source can have this ID
			c.Since = cutoff(now, r.MaximumAge)
			c.Reach = r.reach()
			k.Rules = append(k.Rules, c)
		}
	}
	for i, r := range general {
		if r == nil {
			if !p.hasNoDefault {
				k.Since[i] = cutoff(now, Days)
			}
			k.Default |= 1 << i
			continue
		}
		k.Since[i] = cutoff(now, r.MaximumAge)
		if dataOf(r.DataType) != telemetry.AllData {
			k.Named |= 1 << i
		}
	}
	return k
}
