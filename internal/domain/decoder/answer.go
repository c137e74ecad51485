package decoder

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/jsonobject"
)

// ErrAnswer is wrapped by the errors that ParseAnswer returns for a decoder response that cannot be
// stored.
var ErrAnswer = errors.New("malformed response")

// MaxItems is the maximum total number of measurements, events, alarms, alarm updates and fragments in
// one decoder response.
const MaxItems = 1000

// maxKeyParts is the maximum number of slash-separated names in a data fragment's key, such as
// "fragment/field/field".
const maxKeyParts = 8

// Answer is a decoder's parsed response: the data that the decoder extracted from one resource value.
type Answer struct {
	Measurements []Measurement
	Events       []platform.Event
	Alarms       []platform.Alarm
	AlarmUpdates []AlarmUpdate      // applied before Alarms
	Values       []lwm2m.Node       // new last known values of resources
	Fragments    platform.Fragments // fragments of the managed object; a nested field is named "fragment/field"
	// Refused is true if the decoder reported that it could not decode the value, and Message gives its
	// reason. Any other data in the response is still used.
	Refused bool
	Message string
}

// Measurement is a measurement returned by a decoder, together with instructions for adding data from
// the device's managed object to it. Its Source is the device.
type Measurement struct {
	platform.Measurement
	Copied []string // names of the managed object's fragments to copy into the measurement
	Prefix string   // prefix for the names of the copied fragments
	Name   string   // the field that receives the device's name; empty to omit the name
}

// shape is the JSON structure of a decoder response, before validation.
type shape struct {
	Alarms, Events []json.RawMessage
	Measurements   []measurementShape
	DataFragments  []struct {
		Key                  string
		Value, ValueAsObject json.RawMessage
	}
	AlarmTypesToUpdate json.RawMessage
	Success            *bool
	Message            string
}

type measurementShape struct {
	Type, Series                    string
	Time                            string
	FragmentsToCopyFromSourceDevice []string
	DeviceFragmentPrefix            string
	DeviceNameFragment              string
	IncludeDeviceName               bool
	AdditionalProperties            json.RawMessage
	Values                          []struct {
		SeriesName, Unit string
		Value            *series.Number
	}
}

// ParseAnswer parses and validates a decoder service's response. The last argument is the time at which the
// device reported the decoded value. It is used for measurements, events and alarms that have no time of
// their own. All errors wrap ErrAnswer.
func ParseAnswer(body []byte, device ids.Object, at time.Time) (a Answer, err error) {
	members, err := platform.ParseFragments(body)
	if err != nil {
		return a, fmt.Errorf("%w: %w", ErrAnswer, err)
	}
	var s shape
	if err := json.Unmarshal(members.Append(nil), &s); err != nil {
		return a, fmt.Errorf("%w: %w", ErrAnswer, simplifyJSONError(err))
	}
	if a.AlarmUpdates, err = parseAlarmUpdates(s.AlarmTypesToUpdate); err != nil {
		return a, fmt.Errorf("%w: alarmTypesToUpdate: %w", ErrAnswer, err)
	}
	if n := len(a.AlarmUpdates) + len(s.Alarms) + len(s.Events) + len(s.Measurements) + len(s.DataFragments); n > MaxItems {
		return a, fmt.Errorf("%w: the response has %d items, but the limit is %d", ErrAnswer, n, MaxItems)
	}
	a.Refused = s.Success != nil && !*s.Success
	a.Message = s.Message
	if a.Measurements, err = each("measurements", s.Measurements, func(m measurementShape) (Measurement, error) { return m.read(device, at) }); err != nil {
		return Answer{}, err
	}
	whose := func(raw json.RawMessage) ([]byte, error) { return withSourceAndTime(raw, device, at) }
	a.Events, err = each("events", s.Events, func(raw json.RawMessage) (e platform.Event, err error) {
		raw, err = whose(raw)
		if err == nil {
			e, err = platform.ParseNewEvent(raw)
		}
		return e, err
	})
	if err != nil {
		return Answer{}, err
	}
	a.Alarms, err = each("alarms", s.Alarms, func(raw json.RawMessage) (x platform.Alarm, err error) {
		raw, err = whose(raw)
		if err == nil {
			x, err = platform.ParseAlarm(raw)
		}
		return x, err
	})
	if err != nil {
		return Answer{}, err
	}
	for i, f := range s.DataFragments {
		if len(f.ValueAsObject) > 0 && string(f.ValueAsObject) != "null" { // Cumulocity IoT also prefers valueAsObject
			f.Value = f.ValueAsObject
		}
		if err := a.fragment(f.Key, f.Value); err != nil {
			return Answer{}, fmt.Errorf("%w: dataFragments[%d]: %w", ErrAnswer, i, err)
		}
	}
	return a, nil
}

// simplifyJSONError rewrites a JSON type error so that it names the JSON field instead of Go types. Other errors
// are returned unchanged.
func simplifyJSONError(err error) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		path := jsonobject.Path(strings.Split(wrong.Field, "."))
		return fmt.Errorf("%s has the wrong type: it must not be a JSON %s", path, wrong.Value)
	}
	return err
}

// each converts every item with read and returns the results. It stops at the first error, which it
// wraps with ErrAnswer, the name of the list and the index of the item.
func each[T, R any](list string, items []T, read func(T) (R, error)) (all []R, err error) {
	for i, item := range items {
		r, err := read(item)
		if err != nil {
			return nil, fmt.Errorf("%w: %s[%d]: %w", ErrAnswer, list, i, err)
		}
		all = append(all, r)
	}
	return all, nil
}

// withSourceAndTime returns the JSON of an event or alarm with its source set to the device. If the JSON has no time,
// the given time is added.
func withSourceAndTime(raw json.RawMessage, device ids.Object, at time.Time) ([]byte, error) {
	f, err := platform.ParseFragments(raw)
	if err != nil {
		return nil, err
	}
	f = f.With("source", json.RawMessage(`{"id":"`+device.String()+`"}`))
	if given, err := f.Text("time"); err == nil && given == "" {
		f = f.With("time", append(platform.AppendTime([]byte{'"'}, at), '"'))
	}
	return f.Append(nil), nil
}

// read validates a measurement in a decoder's response and converts it to a Measurement of the device. The
// given time is used if the measurement has none.
func (m *measurementShape) read(device ids.Object, at time.Time) (x Measurement, err error) {
	x.Source = device
	x.Type = m.Type
	x.Time = at
	x.Copied = m.FragmentsToCopyFromSourceDevice
	x.Prefix = m.DeviceFragmentPrefix
	if m.Time != "" {
		if x.Time, err = platform.ParseTime(m.Time); err != nil {
			return x, err
		}
	}
	switch {
	case m.Type == "":
		return x, errors.New("the field \"type\" is missing")
	case m.Series == "":
		return x, errors.New("the field \"series\" is missing")
	case len(m.Values) == 0:
		return x, errors.New("the field \"values\" is missing or empty")
	case len(m.Values) > series.MaxSeries:
		return x, fmt.Errorf("the measurement has %d values, but the limit is %d", len(m.Values), series.MaxSeries)
	}
	seen := map[string]bool{}
	for i, v := range m.Values {
		if v.SeriesName == "" || len(v.SeriesName) > platform.MaxName || seen[v.SeriesName] {
			return x, fmt.Errorf("values[%d].seriesName %.40q is empty, too long, or used twice", i, v.SeriesName)
		}
		if v.Value == nil {
			return x, fmt.Errorf("values[%d].value is missing", i)
		}
		seen[v.SeriesName] = true
		x.Series = append(x.Series, series.Series{Fragment: m.Series, Name: v.SeriesName, Unit: v.Unit})
		x.Values = append(x.Values, *v.Value)
	}
	err = (&series.Shape{Type: x.Type, Series: x.Series}).CheckTexts()
	if err != nil {
		return x, err
	}
	if m.IncludeDeviceName {
		x.Name = m.nameMember()
	}
	if raw := bytes.TrimSpace(m.AdditionalProperties); len(raw) > 0 && string(raw) != "null" {
		if x.Other, err = platform.ParseFragments(raw); err != nil {
			return x, fmt.Errorf("additionalProperties: %w", err)
		}
		x.Other = x.Other.Without("id", "self", "source", "time", "type", m.Series)
	}
	return x, nil
}

// nameMember returns the name of the measurement field that receives the device's name.
func (m *measurementShape) nameMember() string {
	switch {
	case m.DeviceNameFragment != "":
		return m.DeviceNameFragment
	case m.DeviceFragmentPrefix != "":
		return m.DeviceFragmentPrefix + "Name"
	}
	return "device!Name"
}

// Others returns the measurement's additional fields as one JSON object, or nil if there are none. A decoder
// can ask for the device's name or inventory fragments to be copied into these fields. The arguments name and
// fragments supply that data, from the device's managed object.
func (m *Measurement) Others(name string, fragments platform.Fragments) []byte {
	all := m.Other
	for _, f := range m.Copied {
		if raw := fragments.Get(f); raw != nil {
			all = all.With(m.Prefix+f, raw)
		}
	}
	if m.Name != "" {
		quoted, _ := json.Marshal(name) // encoding a string cannot fail
		all = all.With(m.Name, quoted)
	}
	if len(all) == 0 {
		return nil
	}
	return all.Append(nil)
}

// fragment adds one dataFragments entry to the response. A key that is a resource path, such as
// /3303/0/5700, sets that resource's last known value. Any other key sets a fragment of the managed
// object, or a field within a fragment.
func (a *Answer) fragment(key string, raw json.RawMessage) error {
	if len(raw) == 0 || string(raw) == "null" {
		return errors.New("the field \"value\" is missing")
	}
	if p, err := lwm2m.ParsePath(key); err == nil {
		if p.Len() < 3 {
			return fmt.Errorf("key %.40q is not the path of a resource", key)
		}
		v, err := valueOf(raw)
		if err == nil {
			a.Values = append(a.Values, lwm2m.Node{Path: p, Value: v})
		}
		return err
	}
	name := strings.Trim(key, "/")
	parts := strings.Split(name, "/")
	mistypedPath := len(parts) > 2 && strings.Trim(parts[0], "0123456789") == ""
	if len(name) > platform.MaxName || len(parts) > maxKeyParts || slices.Contains(parts, "") || mistypedPath {
		return fmt.Errorf("key %.40q must be a resource path such as /3303/0/5700, a fragment name, or a field of a fragment", key)
	}
	a.Fragments = a.Fragments.With(name, raw)
	return nil
}

// valueOf converts a JSON string, Boolean or number to an LwM2M value. It returns an error for other
// JSON types.
func valueOf(raw json.RawMessage) (v lwm2m.Value, err error) {
	var text string
	switch {
	case json.Unmarshal(raw, &text) == nil:
		return lwm2m.String(text), nil
	case string(raw) == "true", string(raw) == "false":
		return lwm2m.Boolean(string(raw) == "true"), nil
	}
	if n, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
		return lwm2m.Integer(n), nil
	}
	if f, err := strconv.ParseFloat(string(raw), 64); err == nil {
		return lwm2m.Float(f), nil
	}
	return v, errors.New("the field \"value\" must be a string, a number or a Boolean")
}
