package decoder

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// Becomes returns a short description for the user of how the field is stored or used, or of why it is
// not stored.
func (f *Field) Becomes() string {
	var uses []string
	if f.role != "" {
		uses = append(uses, f.role)
	}
	if f.column != (Column{}) {
		uses = append(uses, strings.TrimSuffix("series "+f.column.Fragment+"."+f.column.Series+" in "+f.unit, " in "))
	}
	if e := f.to.Event; e != nil && len(f.readings) > 0 {
		uses = append(uses, "event "+e.Type)
	}
	if a := f.to.Alarm; a != nil && len(f.readings) > 0 {
		uses = append(uses, "alarm "+a.Type)
		if a.When != nil {
			uses[len(uses)-1] += " if " + a.When.String()
		}
	}
	switch {
	case len(uses) > 0:
		return strings.Join(uses, "; ")
	case !f.byDefault && !f.to.Maps():
		return "nothing: the output settings drop this field"
	case f.unstored.listKey != "":
		return "nothing: output.lists does not name this array; its key is " + strconv.Quote(f.unstored.listKey)
	case f.unstored.unit != "":
		return `nothing: the value is text; to store it, set a "unit" in output.fields`
	case f.unstored.numbers != "":
		return `nothing: the value is text; to store it, set "numbers" in output.fields`
	case f.Example[0] == '"':
		return "nothing: the value is text"
	}
	return "nothing: the field has no value"
}

// Absent returns the sorted names of the fields and arrays that the output refers to, but that do not
// occur in r. They may be misspelt.
func (o *Output) Absent(r *Result) []string {
	names := slices.Concat(slices.Collect(maps.Keys(o.fields)), slices.Collect(maps.Keys(o.texts)), slices.Collect(maps.Keys(o.times)), o.position[:])
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		isList := name == scopeOf(name)
		return name == "" || slices.ContainsFunc(r.Fields, func(f *Field) bool { return f.Name == name || isList && strings.HasPrefix(f.Name, name) })
	})
}

type object = map[string]any

func timed(when devicetype.Time, o object) object {
	o["time"] = (platform.Timestamp{Time: when.At})
	if !when.Device.IsZero() {
		o["deviceTime"] = platform.Timestamp{Time: when.Device}
	}
	return o
}

// Answer previews the data that this decoder result would store, assuming that the device has sent no earlier
// payloads. The preview uses the JSON format in which an external decoder service responds.
func (r *Result) Answer() json.RawMessage {
	lists := map[string][]object{"measurements": {}, "events": {}, "alarms": {}}
	add := func(list string, o object) { lists[list] = append(lists[list], o) }
	for _, m := range r.Measurements {
		values := map[string][]object{}
		for i, s := range m.Shape.Series {
			v := object{"seriesName": s.Name, "value": m.Values[i]}
			values[s.Fragment] = append(values[s.Fragment], v)
			if s.Unit != "" {
				v["unit"] = s.Unit
			}
		}
		for _, fragment := range slices.Sorted(maps.Keys(values)) {
			add("measurements", timed(m.Time, object{"type": m.Shape.Type, "series": fragment, "values": values[fragment]}))
		}
	}
	for _, e := range r.Events {
		event := timed(e.Time, object{"type": e.Type, "text": e.Text})
		for _, m := range e.Members {
			event[m.Name] = m.Raw
		}
		add("events", event)
	}
	for _, f := range r.Fixes {
		position := json.RawMessage(f.Event.Position)
		add("events", timed(f.Event.Time, object{"type": f.Event.Type, "text": f.Event.Text, "c8y_Position": position}))
		if f.Nodes != nil {
			lists["dataFragments"] = []object{{"key": "c8y_Position", "value": position}}
		}
	}
	_, alarms := new(State).Advance(r.Arrival(), r)
	answer := object{}
	var cleared []string
	for _, a := range alarms {
		if a.Severity == "" {
			cleared = append(cleared, a.Type)
			answer["alarmTypesToUpdate"] = object{a.Status: cleared}
		} else {
			add("alarms", timed(a.Time, object{"type": a.Type, "text": a.Text, "severity": a.Severity, "status": a.Status}))
		}
	}
	for name, list := range lists {
		answer[name] = list
	}
	text, _ := json.Marshal(answer) // cannot fail, because all values can be encoded
	return text
}
