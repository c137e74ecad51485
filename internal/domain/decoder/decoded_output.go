package decoder

import (
	"encoding/json"
	"errors"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/rule"
	"dormouse/internal/util/jsonobject"
)

// Output is a decoder's configuration for turning decoded fields into measurements, events, alarms and
// positions. The zero Output applies the defaults. An Output is immutable.
type Output struct {
	kind     string // the measurement type for fields without their own mapping
	fields   map[string]*devicetype.Mapping
	texts    map[string]*textRule
	times    map[string]string // for each scope (see scopeOf), the field that holds the time, or ""
	labels   map[string]string // for each scope, the field whose value names the item, or ""
	position [3]string         // the fields that hold latitude, longitude and altitude

	repeatedList error // see CheckNew
}

// CheckNew applies an extra check to decoder output settings that are about to be saved: it returns an error
// if two keys of "lists" name the same array. [ParseOutput] tolerates that mistake, because settings that are
// already stored may contain it.
func (o *Output) CheckNew() error { return o.repeatedList }

// itemSuffix is appended to an array's name to form the names of the decoded fields in its items. For
// example, "log[].value" is the field "value" of each item in the array "log".
const itemSuffix = "[]"

// scopeOf returns the scope of a field, which is the innermost array that contains it, such as "log[]".
// It returns "" for a field outside any array.
func scopeOf(field string) string {
	if i := strings.LastIndex(field, itemSuffix); i >= 0 {
		return field[:i+len(itemSuffix)]
	}
	return ""
}

func join(parent, member string) string {
	if parent == "" {
		return member
	}
	return parent + "." + member
}

// ParseOutput parses and validates the JSON of a decoder's output configuration. Empty input gives the
// default Output. The error is a jsonobject.Fault whose field path begins with "output".
func ParseOutput(raw json.RawMessage) (*Output, error) {
	o := &Output{fields: map[string]*devicetype.Mapping{}, texts: map[string]*textRule{}, times: map[string]string{}, labels: map[string]string{}}
	if len(raw) == 0 {
		return o, nil
	}
	return o, jsonobject.Read(platform.Fragments{{Name: "output", Raw: raw}}, func(r *jsonobject.Reader) { readObject(r, "output", o.read) })
}

func readObject(r *jsonobject.Reader, name string, read func(*jsonobject.Reader)) {
	if raw, _ := r.Get(name); raw != nil {
		r.Object(name, raw, read)
	}
}

func (o *Output) read(r *jsonobject.Reader) {
	r.Text("type", &o.kind)
	if len(o.kind) > platform.MaxName || plainName(o.kind) != o.kind {
		r.Fail("type", "must have at most %d bytes and no spaces, dots, commas or braces, because it is also used as a fragment name", platform.MaxName)
	}
	o.times[""] = readField(r, "time", "")
	readObject(r, "lists", o.readLists)
	readObject(r, "fields", o.readFields)
	readObject(r, "position", o.readPosition)
}

// readField parses a decoder output setting that refers to a decoded field, and returns the field's full
// name, or "" if the setting is absent. The field must lie in the given scope: an array such as "log[]", or
// "" for the top level. Otherwise readField records an error in r.
func readField(r *jsonobject.Reader, member, scope string) (name string) {
	r.Text(member, &name)
	if name != "" {
		name = join(scope, strings.TrimPrefix(name, scope+"."))
		if scopeOf(name) != scope {
			r.Fail(member, `%q is inside an array: set %q in that array's entry in "lists" instead`, name, member)
		}
	}
	return name
}

// readLists reads "output.lists", which names the arrays to unpack, and the time and name fields of
// their items.
func (o *Output) readLists(r *jsonobject.Reader) {
	for _, m := range r.Members {
		readObject(r, m.Name, func(list *jsonobject.Reader) {
			scope := listName(m.Name) + itemSuffix
			if _, isNamed := o.times[scope]; isNamed {
				o.repeatedList = jsonobject.Invalid("output.lists", "%q and %q refer to the same array. "+
					"For the arrays nested inside it, use the key %q", listName(m.Name), scope, listKey(scope))
			}
			o.times[scope], o.labels[scope] = readField(list, "time", scope), readField(list, "name", scope)
		})
	}
	for _, m := range r.Members {
		o.checkScope(r, m.Name, listName(m.Name))
	}
}

func listName(given string) string { return strings.TrimSuffix(strings.TrimSpace(given), itemSuffix) }

// checkScope records an error in r if a decoded field lies in an array that the setting "output.lists" does
// not name. Only the arrays named there are unpacked, so the field would never be found.
func (o *Output) checkScope(r *jsonobject.Reader, member, field string) {
	if _, listed := o.times[scopeOf(field)]; !listed {
		r.Fail(member, `the array %q must also be added to "lists"`, listKey(listName(scopeOf(field))))
	}
}

// readFields parses the setting "output.fields", which maps decoded fields to measurements, events and
// alarms. It rejects two fields that map to the same series if both are in the same array, or both are
// outside any array.
func (o *Output) readFields(r *jsonobject.Reader) {
	type place struct {
		scope string
		Column
	}
	taken := map[place]string{}
	for _, member := range r.Members {
		name := strings.TrimSpace(member.Name)
		readObject(r, member.Name, func(r *jsonobject.Reader) { // allow only these keys; a resource's mapping has more
			r.Get("measurement")
			r.Get("event")
			r.Get("alarm")
			if t := readTextRule(r); t != nil {
				o.texts[name] = t
			}
			member.Raw = r.Members.Without("unit", "numbers").Append(nil)
		})
		m, err := devicetype.ParseMapping(member.Raw, nil)
		o.checkScope(r, member.Name, name)
		switch {
		case err != nil:
			faults, _ := errors.AsType[devicetype.Faults](err)
			r.FailWithin(member.Name, faults.Members(), err.Error())
		case m.UnitFromDevice, m.Alarm != nil && m.Alarm.When != nil && m.Alarm.When.Type == rule.ObjectLink:
			r.Fail(member.Name, "%s and %s cannot be used for a decoded field, because they read other resources", platform.Field("unitFromDevice"), platform.Field("objectLink"))
		case m.Measurement != nil:
			at := place{scopeOf(name), columnOf(m.Measurement)}
			if other, found := taken[at]; found {
				r.Fail(member.Name, "the field %q is already mapped to the same series", other)
			}
			taken[at] = name
		}
		if m.Maps() || o.texts[name] == nil { // an entry that has only a textRule does not drop its field
			o.fields[name] = &m
		}
	}
}

var coordinates = [...]string{"lat", "lng", "alt"}

func (o *Output) readPosition(r *jsonobject.Reader) {
	for i, member := range coordinates {
		name := &o.position[i]
		r.Text(member, name)
		switch {
		case *name == "" && member != "alt":
			r.Fail(member, `must be the name of a decoded field, as in {"lat": "gps.lat", "lng": "gps.lon"}`)
		case *name != "" && scopeOf(*name) != scopeOf(o.position[0]):
			r.Fail(member, "all coordinates must be in the same array, or all must be outside of arrays")
		}
		o.checkScope(r, member, *name)
	}
}
