package retention

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/configcheck"
)

// SelectSameData reports whether two rules differ at most in their periods.
func SelectSameData(a, b *platform.RetentionRule) bool {
	same := func(a, b string) bool { return wildcardToEmpty(a) == wildcardToEmpty(b) }
	return dataOf(a.DataType) == dataOf(b.DataType) && same(a.Type, b.Type) && same(a.Fragment, b.Fragment) && same(a.Source, b.Source)
}

// Review returns the changes after which some data is deleted earlier, and the rules that the changes leave without
// effect. If rules are saved before any is removed, no data is kept for a shorter time in between.
func (s *Service) Review(by *access.Principal, changes []configcheck.Item) (effects []configcheck.Effect, err error) {
	if len(changes) > 2*maxRules {
		return nil, backend.Refuse(backend.ErrUnprocessable, "A tenant can have at most %d retention rules.", maxRules)
	}
	var before policy
	before.defaults, err = s.Defaults()
	if err != nil {
		return nil, err
	}
	before.rules, err = s.Rules(by)
	if err != nil {
		return nil, err
	}
	after := policy{before.defaults, slices.Clone(before.rules)}
	for _, c := range changes {
		after.rules = slices.DeleteFunc(after.rules, func(r platform.RetentionRule) bool { return SelectSameData(&r, c.Rule) })
		if !c.Removed {
			planned := *c.Rule
			planned.ID = c.Name
			planned.Warning = ""
			after.rules = append(after.rules, planned)
		}
	}
	for _, c := range changes {
		if loss := describeShortening(before, after, *c.Rule, c.Removed); loss != "" {
			effects = append(effects, configcheck.Effect{Kind: c.Kind, Name: c.Name, DataLoss: loss})
		}
	}
	return append(effects, newWarnings(after.rules)...), nil
}

// ReviewMove says which data of the devices another tenant would keep for a shorter time, or returns "".
func (s *Service) ReviewMove(from, to string, devices []ids.Object) (string, error) {
	before, err := s.policyOfDevices(from, devices)
	if err != nil {
		return "", err
	}
	after, err := s.policyOfDevices(to, devices)
	if err != nil {
		return "", err
	}
	for i, rule := range slices.Concat(before.rules, after.rules) {
		if loss := describeShortening(before, after, rule, i < len(before.rules)); loss != "" {
			return loss, nil
		}
	}
	return "", nil
}

// policyOfDevices returns a tenant's policy without the rules that name other devices.
func (s *Service) policyOfDevices(tenant string, devices []ids.Object) (p policy, err error) {
	p.defaults, err = s.Defaults()
	if err != nil {
		return p, err
	}
	p.rules, err = s.read(tenant)
	p.rules = slices.DeleteFunc(p.rules, func(r platform.RetentionRule) bool {
		return !slices.ContainsFunc(devices, func(id ids.Object) bool { return covers(r.Source, id.String()) })
	})
	return p, err
}

// newWarnings describes the rules that need a warning, but do not have one yet.
func newWarnings(rules []platform.RetentionRule) (effects []configcheck.Effect) {
	for _, r := range rules {
		if text := warning(&r, rules); text != "" && r.Warning == "" {
			text = "The retention rule " + r.ID + strings.TrimPrefix(text, thisRule)
			effects = append(effects, configcheck.Effect{Kind: configcheck.Retention, Name: r.ID, Warning: text})
		}
	}
	return effects
}

// policy decides for how long data is kept.
type policy struct {
	defaults platform.RetentionDefaults
	rules    []platform.RetentionRule
}

// sample describes stored data. A * stands for a value that no rule names.
type sample struct {
	dataType, typeName, source string
	fragments                  [2]string
}

func (d *sample) matches(r *platform.RetentionRule) bool {
	return dataOf(r.DataType)&dataOf(d.dataType) != 0 && covers(r.Type, d.typeName) && covers(r.Source, d.source) &&
		(covers(r.Fragment, d.fragments[0]) || covers(r.Fragment, d.fragments[1]))
}

const forever = math.MaxInt64

// days returns for how long the data is kept, and whether that is the default because no rule matches.
func (p policy) days(d *sample) (days int64, byDefault bool) {
	days = forever
	for i := range p.rules {
		if d.matches(&p.rules[i]) {
			days = min(days, p.rules[i].MaximumAge)
		}
	}
	switch {
	case days != forever:
		return days, false
	case d.dataType == platform.RetainedOperations:
		return cmp.Or(p.defaults.OperationMaximumAge, forever), true
	}
	return p.defaults.MaximumAge, true
}

// describeShortening returns "" unless saving or removing a rule is the cause that some data is deleted earlier.
// It is enough to try the data that matches only this rule, and the data that also matches one earlier rule, because
// each further match can only shorten the earlier period.
func describeShortening(before, after policy, rule platform.RetentionRule, isRemoved bool) string {
	var losses []string
	for _, dataType := range platform.RetainedData[1:] {
		if loss := describeShorteningOf(dataType, before, after, rule, isRemoved); loss != "" {
			losses = append(losses, loss)
		}
	}
	return strings.Join(losses, ", and ")
}

// describeShorteningOf is describeShortening for one kind of data.
func describeShorteningOf(dataType string, before, after policy, rule platform.RetentionRule, isRemoved bool) string {
	narrower := func(a, b string) string { return cmp.Or(wildcardToEmpty(a), b) }
	for _, other := range append([]platform.RetentionRule{rule}, before.rules...) {
		d := &sample{dataType, narrower(rule.Type, other.Type), narrower(rule.Source, other.Source), [2]string{rule.Fragment, other.Fragment}}
		if !d.matches(&rule) {
			continue
		}
		old, _ := before.days(d)
		switch now, byDefault := after.days(d); {
		case now >= old, isRemoved && !byDefault, !isRemoved && now != rule.MaximumAge:
		case old == forever:
			return fmt.Sprintf("finished operations are kept for %d days instead of forever", now)
		default:
			return fmt.Sprintf("some %ss are kept for %d instead of %d days", strings.ToLower(dataType), now, old)
		}
	}
	return ""
}

// ReviewRemoval says which data falls back to the shorter default period if a stored rule is removed, or returns "".
// The argument successor is the edited form of the rule, or nil.
func (s *Service) ReviewRemoval(by *access.Principal, rule platform.RetentionRule, successor *platform.RetentionRule) (loss string, err error) {
	var before policy
	before.defaults, err = s.Defaults()
	if err != nil {
		return "", err
	}
	before.rules, err = s.Rules(by)
	if err != nil {
		return "", err
	}
	after := policy{before.defaults, slices.Clone(before.rules)}
	after.rules = slices.DeleteFunc(after.rules, func(r platform.RetentionRule) bool { return r.ID == rule.ID })
	if successor != nil {
		after.rules = append(after.rules, *successor)
	}
	return describeShortening(before, after, rule, true), nil
}
