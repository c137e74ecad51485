package devicetypes

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/rule"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// formToMapping reads a mapping from the form. It ignores the fields of parts that are switched
// off, and rules without a comparison.
func formToMapping(f url.Values) api.ResourceMapping {
	text := func(name string) string { return strings.TrimSpace(f.Get(name)) }
	m := api.ResourceMapping{IgnoreEmpty: f.Has("ignore"), Observe: f.Has("observe")}
	if m.Observe {
		m.Attributes = text("attributes")
		m.Alone = f.Has("alone")
	}
	if f.Has("measurement") {
		m.Measurement = &api.MappedSeries{
			Type: text("m.type"), Series: text("m.series"), Unit: text("m.unit"), UnitFromDevice: f.Has("m.deviceUnit"),
		}
	}
	if f.Has("alarm") {
		m.Alarm = &api.MappedAlarm{
			Severity: f.Get("a.severity"), Type: text("a.type"), Status: f.Get("a.status"), Text: text("a.text"),
		}
		m.Alarm.When = parseRule(f.Get("a.rule"), f.Get("a.value"))
	}
	if f.Has("event") {
		m.Event = &api.MappedEvent{Type: text("e.type"), Text: text("e.text")}
	}
	if f.Has("actions") {
		for _, name := range f["action"] {
			m.Actions = append(m.Actions, json.RawMessage(words.EncodeJSON(name)))
		}
	}
	if f.Has("decoding") {
		m.Actions = append(m.Actions, formToDecoders(f)...)
	}
	if f.Has("validation") {
		m.Validation = parseRuleGroups(f)
	}
	return m
}

// parseRule builds a rule from the value of a select option. It returns nil if none is chosen.
func parseRule(key, value string) *api.MappedRule {
	kind, comparison, ok := strings.Cut(key, " ")
	if !ok {
		return nil
	}
	return &api.MappedRule{Type: kind, Rule: comparison, Value: value}
}

// parseRuleGroups reads the validation rules from the form. Each rule has one value in each of
// v.group, v.rule and v.value.
func parseRuleGroups(f url.Values) (groups [][]api.MappedRule) {
	keys := f["v.rule"]
	values := f["v.value"]
	lastGroup := ""
	for i, group := range f["v.group"] {
		if i >= len(keys) || i >= len(values) {
			break
		}
		r := parseRule(keys[i], values[i])
		if r == nil {
			continue
		}
		if group != lastGroup || groups == nil {
			groups = append(groups, nil)
			lastGroup = group
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], *r)
	}
	return groups
}

// ruleLine is one validation rule in the form.
type ruleLine struct {
	Group  int
	Value  string
	Lists  []ruleList
	Last   bool // it is the last rule of its group
	Number string
}

// ruleList holds the comparisons of one rule type, as a group of select options.
type ruleList struct {
	Name    string
	Choices []web.Choice
}

// ruleLabels holds the label of each rule type and comparison.
var ruleLabels = map[string]string{
	"number greater":        "more than",
	"number lower":          "less than",
	"number equals":         "equals",
	"number equalsNot":      "is not",
	"number greaterOrEqual": "at least",
	"number lowerOrEqual":   "at most",
	"date greater":          "after",
	"date lower":            "before",
	"date equals":           "on",
	"date equalsNot":        "not on",
	"date greaterOrEqual":   "not before",
	"date lowerOrEqual":     "not after",
	"string equals":         "is the text",
	"string equalsNot":      "is not the text",
	"regex matches":         "matches",
	"regex matchesNot":      "does not match",
	"objectLink equals":     "equals the last value of",
	"objectLink equalsNot":  "differs from the last value of",
}

var ruleTypes = map[string]string{
	rule.Number:     "Number",
	rule.Date:       "Time",
	rule.String:     "Text",
	rule.Regex:      "Expression",
	rule.ObjectLink: "Another resource",
}

// ruleLists turns the rules that suit a resource into select options, and selects the option whose value is
// key.
func ruleLists(choices []rule.Choice, key string) (lists []ruleList) {
	for _, c := range choices {
		l := ruleList{Name: ruleTypes[c.Type]}
		for _, comparison := range c.Comparisons {
			one := c.Type + " " + comparison
			l.Choices = append(l.Choices, web.Choice{Value: one, Name: ruleLabels[one], Chosen: one == key})
		}
		lists = append(lists, l)
	}
	return lists
}

// ruleGroups lays out the validation rules for the form. A value is valid if all rules of one group
// hold. The group with the index extend gets an empty rule: len(groups) adds a new group, and -1
// adds nothing.
func ruleGroups(groups [][]api.MappedRule, choices []rule.Choice, extend int) (boxes [][]ruleLine) {
	groups = slices.Clone(groups)
	if len(groups) == 0 || extend >= len(groups) {
		groups = append(groups, []api.MappedRule{{}})
	} else if extend >= 0 {
		groups[extend] = append(slices.Clone(groups[extend]), api.MappedRule{})
	}
	line := 0
	for i, group := range groups {
		var box []ruleLine
		for j, r := range group {
			line++
			box = append(box, ruleLine{
				Group:  i,
				Value:  r.Value,
				Lists:  ruleLists(choices, r.Key()),
				Last:   j == len(group)-1,
				Number: strconv.Itoa(line),
			})
		}
		boxes = append(boxes, box)
	}
	return boxes
}
