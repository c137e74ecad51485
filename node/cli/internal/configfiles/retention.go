package configfiles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/words"
)

// retentionSelectors lists the fields that narrow a retention rule.
var retentionSelectors = []string{"type", "fragmentType", "source"}

// identifyRetention names a retention rule after the data that it selects.
func identifyRetention(body object) (string, error) {
	name := strings.ToUpper(textOf(body["dataType"]))
	if name == "" || name == "*" {
		name = "all"
	}
	for _, field := range retentionSelectors {
		if value := textOf(body[field]); value != "" && value != "*" {
			name += " " + field + "=" + words.Quote(value)
		}
	}
	return name, nil
}

func parseRetention(body object) (rule platform.RetentionRule) {
	_ = json.Unmarshal(encode(body), &rule) // the body is an encoded rule
	return rule
}

// loadRetention merges the rules that select the same data into the one that is in effect, which is the shortest.
// Its ID lists the IDs of all of them.
func loadRetention(s *session, k *kind) ([]object, error) {
	all, err := s.list(k.path, k.list, nil)
	slices.SortStableFunc(all, func(a, b object) int { return cmp.Compare(parseRetention(a).MaximumAge, parseRetention(b).MaximumAge) })
	merged := map[string]object{}
	for _, rule := range all {
		name, _ := identifyRetention(rule)
		if shorter := merged[name]; shorter != nil {
			shorter["id"] = textOf(shorter["id"]) + " " + textOf(rule["id"])
		} else {
			merged[name] = rule
		}
	}
	return slices.Collect(maps.Values(merged)), err
}

// prepareRetention parses one field at a time, so that it knows which of them makes the rule invalid.
func prepareRetention(_ *session, wanted, _ *item) (err error) {
	var rule platform.RetentionRule
	for _, field := range append([]string{"maximumAge", "dataType"}, retentionSelectors...) {
		if rule, err = platform.ParseRetentionRule(encode(object{field: wanted.body[field]}), &rule); err != nil {
			return fieldError{field, err}
		}
	}
	wanted.body, err = wanted.kind.canonical(toObject(json.RawMessage(platform.AppendRetentionRule(nil, &rule, ""))))
	return err
}

func saveRetention(s *session, wanted, stored *item) error {
	if stored == nil {
		return s.send(http.MethodPost, wanted.kind.path, wanted.request)
	}
	return s.sendToEach(http.MethodPut, stored, wanted.request)
}

func removeRetention(s *session, stored *item) error {
	return s.sendToEach(http.MethodDelete, stored, nil)
}

// sendToEach sends a request for each of the rules that loadRetention has merged, and last for the one in effect.
func (s *session) sendToEach(method string, stored *item, body any) error {
	for _, id := range slices.Backward(strings.Fields(stored.id)) {
		if err := s.send(method, stored.kind.pathOf(id), body); err != nil {
			return err
		}
	}
	return nil
}

// reviewRetention marks the changes after which some data is deleted earlier. Rules are saved before any is removed,
// so no data is kept for a shorter time in between than both before and afterwards.
func reviewRetention(s *session, changes []*change) error {
	var defaults platform.RetentionDefaults
	if err := s.get(platform.RetentionDefaultsPath, &defaults); err != nil {
		return err
	}
	rules := map[string]platform.RetentionRule{}
	for name, it := range s.stored["retention"] {
		rules[name] = parseRetention(it.body)
	}
	before := newPolicy(defaults, rules)
	for _, c := range changes {
		if delete(rules, c.item().name); c.wanted != nil {
			rules[c.wanted.name] = parseRetention(c.wanted.body)
		}
	}
	after := newPolicy(defaults, rules)
	for _, c := range changes {
		c.item().loss = describeShortening(before, after, parseRetention(c.item().body), c.wanted == nil)
	}
	return nil
}

// policy decides for how long data is kept.
type policy struct {
	defaults platform.RetentionDefaults
	rules    []platform.RetentionRule
}

func newPolicy(defaults platform.RetentionDefaults, rules map[string]platform.RetentionRule) policy {
	p := policy{defaults: defaults}
	for _, name := range sortedKeys(rules) {
		p.rules = append(p.rules, rules[name])
	}
	return p
}

// sample describes stored data. A * stands for a value that no rule names.
type sample struct {
	dataType, typeName, source string
	fragments                  [2]string
}

func (d *sample) matches(r *platform.RetentionRule) bool {
	return (r.DataType == d.dataType || r.DataType == "*" && d.dataType != platform.RetainedOperations) &&
		(r.Type == "*" || r.Type == d.typeName) && (r.Source == "*" || r.Source == d.source) &&
		(r.Fragment == "*" || slices.Contains(d.fragments[:], r.Fragment))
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
	narrower := func(a, b string) string {
		if a == "*" {
			return b
		}
		return a
	}
	for _, other := range append([]platform.RetentionRule{rule}, before.rules...) {
		for _, dataType := range platform.RetainedData[1:] {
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
	}
	return ""
}
