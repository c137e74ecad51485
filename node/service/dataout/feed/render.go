package feed

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api/access"
	"dormouse/node/core/present"
)

// TypeUnreadable is the CloudEvent type of the placeholder message for a change that cannot be decoded,
// for example because a newer release wrote it.
const TypeUnreadable = "dormouse.unreadable"

// Renderer converts entries of the change log into messages. Its methods may be called concurrently.
type Renderer struct {
	Cluster string // the name of the cluster
	BaseURL string // prefix of "self" links, such as "https://iot.example.com"; empty for relative links
}

// Source returns the CloudEvent source attribute of a tenant's messages. tenant must be in its stored
// form (see access.Stored).
func (r *Renderer) Source(tenant string) string {
	return "/dormouse/" + url.PathEscape(r.Cluster) + "/" + access.Named(tenant)
}

// Render converts the change c into the message m, and sets all fields except ID, Shard and Cursor.
// tenant must be in its stored form (see access.Stored). m shares no memory with c.Body. Render never
// fails: a change that cannot be decoded becomes a message of TypeUnreadable.
func (r *Renderer) Render(m *Message, tenant string, c *changelog.Change) {
	m.Source = r.Source(tenant)
	m.Tenant = access.Named(tenant)
	m.Kind = c.Kind
	m.Action = c.Action
	m.Device = c.Device
	m.Endpoint = c.Endpoint
	m.Time = c.Time
	m.Parents = c.Parents
	m.Line = c.Line
	m.IsUndated = !c.IsDated
	var err error
	m.Measurement = nil
	m.Earlier = nil
	m.ItemTime = c.ItemTime
	m.Type, m.Data, err = r.render(m, tenant, c)
	if c.Action == changelog.Created { // an old item is new to its readers after a move or a recovery
		m.ItemTime = c.ItemTime
	}
	if err == nil && !utf8.Valid(m.Data) {
		m.Data = bytes.ToValidUTF8(m.Data, []byte("\uFFFD"))
		m.Measurement = nil
	}
	if err == nil && (!json.Valid(m.Data) || bytes.ContainsAny(m.Data, "\r\n")) {
		err = errors.New("the change cannot be encoded as a single line of valid JSON")
	}
	if err != nil {
		o := object(nil).text("deviceId", c.Device.String()).text("kind", c.Kind.String())
		m.Type = TypeUnreadable
		m.Data = o.text("error", err.Error()).close()
		m.Measurement = nil
	}
}

var errUnknown = errors.New("the change has a kind or action that this release does not support")

// types maps each kind of change to its CloudEvent types for the actions Created, Updated and Deleted,
// in that order. The types of registration and relation messages are not listed, because they depend on
// the change's body.
var types = map[changelog.Kinds][3]string{
	changelog.Values:       {"dormouse.values.received"},
	changelog.Measurements: {"dormouse.measurement.created", "", "dormouse.measurement.deleted"},
	changelog.Events:       typesOf("event"),
	changelog.Alarms:       typesOf("alarm"),
	changelog.Operations:   typesOf("operation"),
	changelog.CheckIns:     {"dormouse.checkin.received"},
	changelog.Devices:      typesOf("device"),
}

// objectTypes holds the CloudEvent types for managed objects that are not LwM2M devices.
var objectTypes = typesOf("object")

const (
	typeRelationAdded   = "dormouse.relation.added"
	typeRelationRemoved = "dormouse.relation.removed"
)

// Types returns the CloudEvent types of all messages that a stream or a webhook can receive, sorted.
func Types() []string {
	all := slices.Concat(objectTypes[:], stepTypes[:], []string{typeRelationAdded, typeRelationRemoved, TypeGap, TypeTest, TypeUnreadable})
	for _, ofKind := range types {
		all = append(all, ofKind[:]...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

func typesOf(noun string) [3]string {
	return [3]string{"dormouse." + noun + ".created", "dormouse." + noun + ".updated", "dormouse." + noun + ".deleted"}
}

// typeOf returns the CloudEvent type for a change, or "" if its combination of kind and action has no
// entry in types.
func typeOf(c *changelog.Change) string {
	switch {
	case c.Action < changelog.Created || c.Action > changelog.Deleted:
		return ""
	case c.Kind == changelog.Devices && c.Endpoint == "":
		return objectTypes[c.Action-1]
	}
	return types[c.Kind][c.Action-1]
}

// render returns the CloudEvent type and the JSON data for the change c. It also sets m.Measurement,
// m.ItemTime and m.Earlier.
func (r *Renderer) render(m *Message, tenant string, c *changelog.Change) (typ string, data []byte, err error) {
	data = make([]byte, 0, 320+len(c.Body))
	base := strings.TrimSuffix(r.BaseURL, "/")
	typ = typeOf(c)
	switch {
	case c.Kind == changelog.Registrations:
		return renderStep(data, c)
	case typ == "":
		err = errUnknown
	case c.Kind == changelog.Alarms:
		data, m.Earlier, err = m.appendAlarm(data, c, base)
	case c.Action == changelog.Deleted:
		data, err = m.appendDeletion(data, c)
	case c.Kind == changelog.Values:
		data, err = appendValues(data, tenant, c)
	case c.Kind == changelog.Measurements:
		data, m.Measurement, err = appendMeasurement(data, c, base)
	case c.Kind == changelog.Events:
		data, err = m.appendEvent(data, c, base)
	case c.Kind == changelog.Operations:
		data, err = m.appendOperation(data, c, base)
	case c.Kind == changelog.CheckIns:
		data, err = appendCheckIn(data, c)
	default:
		return renderObject(data, c, typ, base)
	}
	return typ, data, err
}

// appendMeasurement appends the API's JSON for the measurement in a change to dst. If the measurement
// consists only of series, it also returns the decoded measurement.
func appendMeasurement(dst []byte, c *changelog.Change, base string) (data []byte, plain *platform.Measurement, err error) {
	key, shape, row, err := changelog.ParseMeasurement(c)
	if err != nil {
		return nil, nil, err
	}
	m, err := present.Measurement(key, &shape, &row)
	if len(m.Other) == 0 {
		plain = &m
	}
	return platform.AppendMeasurement(dst, &m, base), plain, err
}

func (m *Message) appendEvent(dst []byte, c *changelog.Change, base string) ([]byte, error) {
	key, name, stored, err := changelog.ParseEvent(c)
	if err != nil {
		return nil, err
	}
	e, err := present.Event(key, stored)
	e.Name = name
	m.ItemTime = stored.Arrival()
	return platform.AppendEvent(dst, &e, base), err
}

// appendAlarm appends the API's JSON for the alarm in a change to dst. If the change ends the alarm, it also
// returns the JSON of the alarm's earlier states, for Message.Earlier. The deletion of an open alarm is
// rendered as the complete alarm.
func (m *Message) appendAlarm(dst []byte, c *changelog.Change, base string) (data []byte, earlier [][]byte, err error) {
	name, stored, err := changelog.ParseAlarm(c)
	if err != nil {
		return nil, nil, err
	}
	if stored == nil {
		data, err = m.appendDeletion(dst, c)
		return data, nil, err
	}
	a, err := present.Alarm(stored)
	a.Name = name
	m.ItemTime = changelog.LastOccurrence(stored)
	data = platform.AppendAlarm(dst, &a, base)
	for _, state := range slices.Concat(stored.Announced.States, inferEarlierStates(stored)) {
		was := a
		was.Severity = state.Severity
		was.Count = state.Count
		if state.Text != "" { // a large state is stored without its text and fragments
			was.Text = state.Text
			was.Other, _ = platform.ParseFragments(state.Other) // nil if that state had no fragments
		}
		earlier = append(earlier, platform.AppendAlarm(nil, &was, base))
	}
	return data, earlier, err
}

// inferEarlierStates reconstructs the earlier states of a cleared alarm that an alarm rule raised, if those
// states were not stored (for example, below data format version 5). The alarm's dormouse_Rule fragment
// records the worst severity that the alarm reached. The result has one state for each severity from that one
// down to, but not including, the final severity.
func inferEarlierStates(a *series.Alarm) (states []series.AlarmState) {
	if a.Status != series.Cleared {
		return nil
	}
	name := rawMember(rawMember(a.Other, "dormouse_Rule"), "worst")
	worst, found := series.ParseSeverity(strings.Trim(string(name), `"`))
	if !found || a.Announced.HasSeverity(worst) {
		return nil
	}
	for severity := worst; severity < a.Severity; severity++ {
		states = append(states, series.AlarmState{Severity: severity, Count: a.Count})
	}
	return states
}

// appendDeletion appends the JSON data of a deletion message to dst. The data has the ID of the deleted
// item, and the fields that receivers use to classify it, such as its type and source.
func (m *Message) appendDeletion(dst []byte, c *changelog.Change) ([]byte, error) {
	d, err := changelog.ParseDeletion(c.Body)
	if c.Kind == changelog.Devices && c.Endpoint != "" {
		d.Type = cmp.Or(d.Type, present.DeviceType)
	}
	o := object(dst).text("id", d.ID).optional("type", d.Type)
	switch c.Kind {
	case changelog.Devices:
		o = o.optional("name", d.Name).optional("lwm2mEndpoint", c.Endpoint)
	case changelog.Operations:
		o = o.text("deviceId", c.Device.String())
		if id, err := ids.ParseOperation(d.ID); err == nil {
			m.ItemTime = id.Time()
		}
	default:
		o = append(o.member("source"), object(nil).text("id", c.Device.String()).close()...)
	}
	return o.close(), err
}

// object is a buffer in which a JSON object is built field by field. It must start out empty.
type object []byte

func (o object) member(name string) object {
	if len(o) == 0 {
		o = append(o, '{')
	} else {
		o = append(o, ',')
	}
	return append(jsontext.AppendString(o, name), ':')
}

func (o object) text(name, value string) object { return jsontext.AppendString(o.member(name), value) }

// optional appends a string field to the JSON object, unless value is empty.
func (o object) optional(name, value string) object {
	if value == "" {
		return o
	}
	return o.text(name, value)
}

func (o object) time(name string, t time.Time) object {
	return append(platform.AppendTime(append(o.member(name), '"'), t), '"')
}

func (o object) close() []byte { return append(o, '}') }
