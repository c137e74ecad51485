package devicetype

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/rule"
)

// Limits on the mapping of one resource.
const (
	MaxActions  = 20
	MaxMapping  = 16 << 10            // the maximum size of the mapping's JSON in bytes
	MaxPatterns = 4 * rule.MaxPattern // the maximum total Size of the mapping's regular expressions
)

// ParseMapping parses and validates the JSON mapping of the resource r:
//
//	{"measurement":{"type","series","unit","unitFromDevice":bool},
//	 "alarm":{"severity","type","status","text","when":{rule}},
//	 "event":{"type","text"},"customActions":["device:updateSerialNumber",{"decoder":"name","filter","decodeEmpty":bool}],
//	 "ignoreEmptyValues":bool,"autoObserve":bool,"attributes":"pmin=10&st=0.5",
//	 "validation":[[{"type","rule","value"}]]}
//
// Each top-level field may be absent or null. The error is always of type Faults and lists every
// problem. If r is nil, the checks that depend on the resource's definition are skipped.
func ParseMapping(raw []byte, r *model.Resource) (Mapping, error) {
	var faults Faults
	m := parseMapping(raw, "", r, &faults)
	return m, faults.asError()
}

// ParseMappings parses and validates the mappings of the object o, given as JSON of the form
// {"5700":{mapping},…}. A resource that o does not define is an error, unless o is nil. The error is
// always of type Faults.
func ParseMappings(raw []byte, o *model.Object) (Mappings, error) {
	var faults Faults
	b, ok := open(raw, "", &faults)
	if !ok {
		return nil, faults
	}
	var m Mappings
	for _, member := range b.members {
		id, err := strconv.ParseUint(member.Name, 10, 16)
		if err != nil || strconv.FormatUint(id, 10) != member.Name {
			b.fault(member.Name, "is not a valid resource ID")
			continue
		}
		var r *model.Resource
		if o != nil {
			r = o.Resource(uint16(id))
			if r == nil {
				b.fault(member.Name, "object %d %q version %s does not define this resource", o.ID, o.Name, o.Version)
				continue
			}
		}
		m = m.Set(uint16(id), parseMapping(member.Raw, member.Name, r, &faults))
	}
	if len(faults) > 0 {
		return nil, faults
	}
	return m, nil
}

// parseMapping parses the mapping of the resource r and enforces the limits that apply to newly saved
// mappings. It adds errors to faults. The argument at is the prefix of the field paths in those errors.
func parseMapping(raw []byte, at string, r *model.Resource, faults *Faults) (m Mapping) {
	b, ok := open(raw, at, faults)
	if !ok {
		return m
	}
	m = b.mapping(r)
	if m.Measurement != nil {
		b.checkPlaceholder(m.Measurement)
	}
	b.checkPatterns(&m)
	if len(*faults) == 0 && len(AppendMapping(nil, &m)) > MaxMapping {
		b.fault("", "the mapping of a resource must not be larger than %d bytes", MaxMapping)
	}
	return m
}

// mapping parses the fields of a mapping for the resource r, which is nil if unknown.
func (b *body) mapping(r *model.Resource) (m Mapping) {
	kind := lwm2m.KindNone
	if r != nil {
		kind = r.Type
	}
	if o, ok := b.object("measurement"); ok {
		m.Measurement = o.measurement()
		m.UnitFromDevice = o.bool("unitFromDevice")
		o.close()
	}
	if o, ok := b.object("alarm"); ok {
		m.Alarm = o.alarm(kind)
	}
	if o, ok := b.object("event"); ok {
		m.Event = &Event{o.text("type", true), o.text("text", true)}
		o.close()
	}
	m.Actions = b.actions()
	b.readFilters(&m)
	m.IgnoreEmpty = b.bool("ignoreEmptyValues")
	m.AutoObserve = b.bool("autoObserve")
	m.ObserveAlone = b.bool("observeAlone")
	m.Attributes = b.attributes()
	m.Validation = b.validation(kind)
	b.close()
	b.checkConsistency(&m, r)
	return m
}

// checkPatterns records an error if the compiled regular expressions of m are too large, individually
// or in total.
func (b *body) checkPatterns(m *Mapping) {
	total := 0
	check := func(member string, r *rule.Rule) {
		if r.Size() > rule.MaxPattern {
			b.fault(member+".value", "the regular expression is too complex: with its repetitions expanded, it has %d instructions, "+
				"but the limit is %d", r.Size(), rule.MaxPattern)
		} else {
			total += r.Size()
		}
	}
	if m.Alarm != nil {
		check("alarm.when", m.Alarm.When)
	}
	for i, group := range m.Validation {
		for j, r := range group {
			check(fmt.Sprintf("validation[%d][%d]", i, j), r)
		}
	}
	if total > MaxPatterns {
		b.fault("validation", "the regular expressions are too complex: together they have %d instructions, but the limit is %d", total, MaxPatterns)
	}
}

// checkConsistency records an error if the fields of m contradict each other or do not fit the operations of the
// resource r. For example, a read-only resource cannot have validation rules. r may be nil.
func (b *body) checkConsistency(m *Mapping, r *model.Resource) {
	if m.AutoObserve && !m.Maps() {
		b.fault("autoObserve", "requires that the mapping has a measurement, an alarm, an event or a custom action")
	}
	if len(m.Attributes) > 0 && !m.AutoObserve {
		b.fault("attributes", "can only be set together with autoObserve")
	}
	if r == nil {
		return
	}
	if r.Operations == model.Execute && m.Maps() {
		b.fault("", "resource %d %q can only be executed, so it has no values to map", r.ID, r.Name)
	}
	if r.Operations == model.Write && m.AutoObserve {
		b.fault("autoObserve", "resource %d %q is write-only, so it cannot be observed", r.ID, r.Name)
	}
	if r.Operations&model.Write == 0 && len(m.Validation) > 0 {
		b.fault("validation", "resource %d %q is not writable, so it cannot have validation rules", r.ID, r.Name)
	}
}

// reserved lists the standard JSON fields of a measurement, which cannot be used as fragment names.
var reserved = []string{"id", "self", "source", "time", "type"}

// measurement parses the "measurement" object of a mapping and splits its series into a fragment and a
// series name.
func (b *body) measurement() *Measurement {
	m := &Measurement{Type: b.text("type", true), Unit: b.text("unit", false)}
	series := b.text("series", true)
	fragment, name, ok := strings.Cut(series, ".")
	if !ok { // without a dot, the measurement's type is used as the fragment name
		fragment = m.Type
		name = series
	}
	switch {
	case series == "" || m.Type == "" && !ok:
	case fragment == "" || name == "" || strings.ContainsAny(fragment+name, ". \t\n,"):
		b.fault("series", "%q is not valid: it must consist of a fragment name and a series name, such as c8y_Temperature.T", series)
	case slices.Contains(reserved, fragment):
		b.fault("series", "%q cannot be used as a fragment name, because it is a standard field of a measurement", fragment)
	}
	m.Fragment = fragment
	m.Series = name
	return m
}

func (b *body) alarm(kind lwm2m.Kind) *Alarm {
	a := &Alarm{Severity: b.word("severity", severities), Type: b.text("type", true), Status: b.word("status", statuses), Text: b.text("text", true)}
	if o, ok := b.object("when"); ok {
		a.When = o.rule(kind)
	}
	b.close()
	return a
}

// list returns the elements of the named JSON array field, or nil if the field is absent. It records an error
// if the field is not an array, or if its length exceeds the argument most.
func (b *body) list(name string, most int) []json.RawMessage {
	raw := b.raw(name)
	if raw == nil {
		return nil
	}
	list, _ := b.items(raw, name, most)
	return list
}

func (b *body) items(raw []byte, name string, most int) (list []json.RawMessage, ok bool) {
	if json.Unmarshal(raw, &list) != nil {
		b.fault(name, "must be an array")
		return nil, false
	}
	if len(list) > most {
		b.fault(name, "has %d items, but the limit is %d", len(list), most)
		return nil, false
	}
	return list, true
}

func actionName(i int) string { return fmt.Sprintf("customActions[%d]", i) }

// actions parses the "customActions" array of a mapping, and records an error for unknown or duplicate
// actions.
func (b *body) actions() (out []Action) {
	for i, raw := range b.list("customActions", MaxActions) {
		name := actionName(i)
		var a Action
		if json.Unmarshal(raw, &a.Name) == nil && raw[0] == '"' {
			a.Name = strings.TrimSpace(a.Name)
			if !slices.Contains(Predefined, a.Name) {
				b.fault(name, "%q is not a valid action: it must be one of %s, "+
					"or an object such as {\"decoder\":\"name\"}", a.Name, strings.Join(Predefined, ", "))
			}
		} else if o, ok := open(raw, b.at+name, b.faults); ok {
			a.Decoder, a.Filter, a.DecodeEmpty = o.text("decoder", true), o.text("filter", false), o.bool("decodeEmpty")
			o.close()
		}
		if a != (Action{}) && slices.Contains(out, a) {
			b.fault(name, "this action is listed twice")
		} else if a.Decoder != "" && slices.ContainsFunc(out, func(other Action) bool { return other.Decoder == a.Decoder }) {
			b.fault(name, "the decoder %q is listed twice: list it once, with a filter that has several values, such as hw:A,B", a.Decoder)
		}
		out = append(out, a)
	}
	return out
}

// validation parses the "validation" array of a mapping into groups of rules for a resource of the
// given data type.
func (b *body) validation(kind lwm2m.Kind) (out rule.Groups) {
	for i, raw := range b.list("validation", rule.MaxGroups) {
		var group []*rule.Rule
		name := fmt.Sprintf("validation[%d]", i)
		rules, ok := b.items(raw, name, rule.MaxRules)
		for j, raw := range rules {
			if o, ok := open(raw, fmt.Sprintf("%s%s[%d]", b.at, name, j), b.faults); ok {
				group = append(group, o.rule(kind))
			}
		}
		if ok && len(rules) == 0 {
			b.fault(name, "a group must contain at least one rule, because an empty group would accept every value")
		}
		out = append(out, group)
	}
	return out
}

// rule parses a rule of the form {"type","rule","value"} for a resource of the given data type. The
// value may be a JSON string, number or Boolean. It records an error and returns nil if the rule cannot
// be created.
func (b *body) rule(kind lwm2m.Kind) *rule.Rule {
	type_ := b.text("type", true)
	comparison := b.text("rule", true)
	raw := b.raw("value")
	var value string
	switch {
	case raw == nil:
		b.fault("value", "is required")
	case raw[0] == '"':
		_ = json.Unmarshal(raw, &value) // cannot fail: raw is a valid JSON string
	case raw[0] == '{' || raw[0] == '[':
		b.fault("value", "must be a string, a number or a Boolean")
	default:
		value = string(raw)
	}
	b.close()
	if type_ == "" || comparison == "" || raw == nil {
		return nil
	}
	r, err := rule.New(kind, type_, comparison, value)
	if fault, ok := err.(*rule.Fault); ok {
		b.fault(fault.Member, "%s", fault.Text)
	}
	return r
}
