package feed

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
)

// Filter selects messages by a condition in the inventory's query language. The condition can refer to
// the JSON fields of a message's data, and to the names endpoint, deviceId, kind and action, which take
// precedence over fields with the same names. The zero Filter passes all messages. A Filter is safe for
// concurrent use.
//
// A comparison of deviceId, source.id or endpoint that names a device also holds for the devices that have replaced it.
type Filter struct {
	query filter.Query
	named map[string]bool // the literals with which those three names are compared
}

// ParseFilter parses a filter condition such as "severity eq 'MAJOR'". An empty text yields a Filter
// that passes all messages.
func ParseFilter(text string) (Filter, error) {
	query, err := filter.Parse(text)
	if err == nil && len(query.Order()) > 0 {
		err = errors.New("$orderby is not supported, because messages are always delivered in the order in which the changes were stored")
	}
	for _, c := range choices {
		if unknown := query.FindUnknown(c.name, c.values); err == nil && unknown != "" {
			err = fmt.Errorf("%s cannot be %.80s: it must be one of %s", c.name, unknown, strings.Join(c.values, ", "))
		}
	}
	if errors.Is(err, filter.ErrUnsupported) && groupFunction.MatchString(text) {
		err = fmt.Errorf("%w; %s", err, useSelection)
	}
	f := Filter{query, map[string]bool{}}
	for _, c := range comparisons.FindAllStringSubmatch(query.String(), -1) {
		if c[1] == "deviceId" || c[1] == "source.id" || c[1] == "endpoint" {
			f.named[c[3]] = true
		}
	}
	return f, err
}

// Names reports whether the condition names a device individually.
func (f Filter) Names(id ids.Object, endpoint string) bool {
	if len(f.named) == 0 {
		return false
	}
	byEndpoint := comparisons.FindStringSubmatch(filter.Equal("endpoint", endpoint).String())
	return f.named[id.String()] || f.named["'"+id.String()+"'"] || byEndpoint != nil && f.named[byEndpoint[3]]
}

// namedIn returns the devices of a line that the condition names. A pattern does not follow a replacement.
func (f Filter) namedIn(line search.Predecessors) (named search.Predecessors) {
	for _, p := range line {
		if f.Names(p.ID, p.Endpoint) {
			named = append(named, p)
		}
	}
	return named
}

// choices lists the filter names that have a fixed set of values, so that ParseFilter can reject
// comparisons with any other value.
var choices = []struct {
	name   string
	values []string
}{{"kind", changelog.AllKinds.Names()}, {"action", slices.Sorted(maps.Values(actionNames))}}

// PassesAll reports whether the filter has no condition, and therefore passes every message.
func (f Filter) PassesAll() bool { return f.query.All() }

// Passes reports whether a message matches the filter. Gap and test messages pass every filter.
//
// A message that ends an alarm also passes if an earlier state of the alarm (its severity, text, count and
// fragments) would have matched. A receiver that was told about the alarm thus also learns of its end. An
// alarm stores only a limited number of earlier states, so the message also passes if a state that was not
// stored could have matched.
func (f Filter) Passes(m *Message) bool {
	if m.Kind == 0 || f.query.All() {
		return true
	}
	if len(m.Line) > 0 {
		m = new(*m)
		m.Line = f.namedIn(m.Line)
	}
	if f.query.Match(filtered{m}) {
		return true
	}
	return slices.ContainsFunc(m.Earlier, func(data []byte) bool {
		earlier := *m
		earlier.Data = data
		if len(m.Earlier) >= changelog.MaxAnnouncedStates {
			return f.query.CanMatch(filtered{&earlier}, m.isSteady)
		}
		return f.query.Match(filtered{&earlier})
	})
}

// Covers reports whether some message of a device can pass the filter.
func (f Filter) Covers(d *search.Device) bool {
	return f.query.All() || !f.query.Excludes(anyMessage{d, f.namedIn(d.Predecessors)}, isDeviceField)
}

// Remainder describes which messages of a device pass the filter. It is meant only for comparing two devices.
func (f Filter) Remainder(d *search.Device) string {
	return f.query.Remainder(anyMessage{d, f.namedIn(d.Predecessors)}, isDeviceField)
}

func isDeviceField(name string) bool {
	return name == "deviceId" || name == "endpoint" || name == "source"
}

// anyMessage has the fields that all messages of a device share.
type anyMessage struct {
	*search.Device
	line search.Predecessors
}

// Value implements filter.Object.
func (a anyMessage) Value(field string) filter.Value {
	var m Message
	m.Kind = changelog.Measurements
	m.Device = a.ID
	m.Endpoint = a.Endpoint
	m.Line = a.line
	if field == "source" {
		m.Data = fmt.Appendf(nil, `{"source":{"id":"%s","name":%s}}`, a.ID, jsontext.AppendString(nil, cmp.Or(a.Name, a.Endpoint)))
	}
	return filtered{&m}.Value(field)
}

// isSteady reports whether the alarm field p can be assumed to have had only the values that the alarm's
// stored states show. It is used to filter the end of an alarm that had more states than could be stored.
//
// The result is true for the severity, because every severity is stored. It is false for the count and the
// measured value. For any other field, it is true if the field is the same in all stored states.
func (m *Message) isSteady(p filter.Path) bool {
	switch strings.Join(p, ".") {
	case "severity":
		return true
	case "count":
		return false
	case "dormouse_Latest.value", "dormouse_Rule.value":
		return rawMember(m.Data, p[0]) == nil
	}
	at := func(data []byte) []byte {
		for _, name := range p {
			data = rawMember(data, name)
			if !bytes.HasPrefix(data, []byte("{")) {
				break
			}
		}
		return data
	}
	last := at(m.Data)
	return !slices.ContainsFunc(m.Earlier, func(data []byte) bool { return !bytes.Equal(at(data), last) })
}

var actionNames = map[changelog.Action]string{changelog.Created: "created", changelog.Updated: "updated", changelog.Deleted: "deleted"}

// filtered adapts a Message to the filter.Object interface.
type filtered struct{ *Message }

// Value implements filter.Object. It returns the value that a name in a filter condition has for the
// message.
func (m filtered) Value(name string) (v filter.Value) {
	switch name {
	case "endpoint":
		if len(m.Line) > 0 {
			names := jsontext.AppendString([]byte("["), m.Endpoint)
			for _, p := range m.Line {
				names = jsontext.AppendString(append(names, ','), p.Endpoint)
			}
			v = filter.JSONValue(append(names, ']'))
		} else if m.Endpoint != "" {
			v = filter.TextValue(m.Endpoint)
		}
	case "deviceId": // an array matches if any element does, so the ID matches with or without quotes
		v = filter.JSONValue(m.deviceIDs())
	case "source": // likewise, source.id matches with or without quotes
		var source struct{ Source json.RawMessage }
		v = filter.JSONValue(rawMember(m.Data, name))
		if m.Kind&(changelog.Measurements|changelog.Events|changelog.Alarms) != 0 &&
			json.Unmarshal(m.Data, &source) == nil && source.Source != nil {
			v = filter.JSONValue(fmt.Appendf(nil, `[%s,{"id":%s}]`, source.Source, m.deviceIDs()))
		}
	case "kind":
		v = filter.TextValue(m.KindName())
	case "action":
		v = filter.TextValue(actionNames[m.Action])
	default:
		raw := rawMember(m.Data, name)
		if m.Kind == changelog.Measurements {
			raw = withBareValues(raw)
		}
		v = filter.JSONValue(raw)
	}
	return v
}

// deviceIDs returns a JSON array with the IDs of the message's device and of its line, each as a string and as a number.
func (m filtered) deviceIDs() []byte {
	list := fmt.Appendf(nil, `["%s",%[1]s`, m.Device)
	for _, p := range m.Line {
		list = fmt.Appendf(list, `,"%s",%[1]s`, p.ID)
	}
	return append(list, ']')
}

// withBareValues rewrites a measurement fragment so that each series becomes an array of the series
// object and its value. The filter "heat.T gt 30" then means the same as "heat.T.value gt 30".
func withBareValues(fragment []byte) []byte {
	var out []byte
	filter.Members(fragment, func(name, series []byte) bool {
		if out == nil {
			out = append(make([]byte, 0, 2*len(fragment)), '{')
		}
		out = append(append(append(out, '"'), name...), '"', ':')
		if value := rawMember(series, "value"); value != nil {
			series = slices.Concat([]byte("["), series, []byte(","), value, []byte("]"))
		}
		out = append(append(out, series...), ',')
		return true
	})
	if out == nil {
		return fragment
	}
	return append(out[:len(out)-1], '}')
}

// rawMember returns the raw JSON value of the named field of a JSON object, or nil if the object has no
// such field.
func rawMember(object []byte, name string) (v []byte) {
	filter.Members(object, func(member, value []byte) bool {
		if bytes.IndexByte(member, '\\') >= 0 {
			member, _ = filter.AppendPlain(nil, []byte(`"`+string(member)+`"`))
		}
		if string(member) == name {
			v = value
		}
		return string(member) != name
	})
	return v
}

// ReadPermissions returns the permissions that a user needs in order to receive messages of the given
// kinds.
func ReadPermissions(kinds changelog.Kinds) (p access.Permissions) {
	if kinds&(changelog.Values|changelog.Measurements|changelog.Events|changelog.Alarms) != 0 {
		p |= access.DataRead
	}
	if kinds&changelog.Operations != 0 {
		p |= access.OperationRead
	}
	if kinds&(changelog.Registrations|changelog.CheckIns|changelog.Devices) != 0 {
		p |= access.InventoryRead
	}
	return p
}
