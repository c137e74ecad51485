package configfiles

import (
	"cmp"
	"encoding/json"
	"maps"

	"dormouse/actors/alarmrule"
	"dormouse/codec/platform"
	"dormouse/node/service/alarmrules"
)

func prepareRule(_ *session, wanted, _ *item) error {
	fields, err := platform.ParseFragments(encode(wanted.body))
	if err != nil {
		return err
	}
	rule, err := alarmrule.Parse(fields)
	wanted.body = toObject(&rule)
	return err
}

func parseRule(it *item) (rule alarmrule.Definition) {
	_ = json.Unmarshal(encode(it.body), &rule) // a canonical body is an encoded rule
	return rule
}

// reviewRulesOf checks that the rules still fit the objects whose definitions change.
func reviewRulesOf(s *session, redefined map[uint16]bool) {
	rules := maps.Clone(s.stored["rules"])
	for _, it := range s.remaining["rules"] {
		rules[it.name] = it
	}
	for _, name := range sortedKeys(rules) {
		it, rule := rules[name], parseRule(rules[name])
		if rule.Path.IsZero() || !redefined[rule.Path.First().Object()] {
			continue
		}
		if err := alarmrules.CheckPath(&rule, s.typeSet().Registry(), s.typeSet()); err != nil && it.file != "" {
			s.report(it, fieldError{"path", err})
		} else if err != nil {
			s.notef("The %s has no file, and does not work with the new definition. Check its %v", it, err)
		}
	}
}

// reviewRules checks each rule against the device types and the other rules that the tenant has when it is saved.
func reviewRules(s *session, changes []*change) error {
	rules := map[string]alarmrule.Definition{}
	for name, it := range s.stored["rules"] {
		rules[name] = parseRule(it)
	}
	for _, c := range changes {
		if c.wanted == nil {
			continue
		}
		rule := parseRule(c.wanted)
		types := s.typeSet()
		pathErr := alarmrules.CheckPath(&rule, types.Registry(), types)
		limitErr := alarmrules.CheckLimits(&rule, rules)
		if err := cmp.Or(pathErr, limitErr); err != nil {
			s.report(c.wanted, fieldError{"path", err})
		}
		rules[rule.Name] = rule
	}
	return nil
}
