package platform

import (
	"encoding/json"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// Measurement holds the values that a device measured at one point in time, as represented in the
// Cumulocity IoT API.
type Measurement struct {
	ID     string
	Source ids.Object
	Name   string // the source device's name, if known; used in tables but not in JSON
	Time   time.Time
	Type   string
	Series []series.Series // series of the same fragment are adjacent
	Values []series.Number // one value for each entry of Series
	// Other holds all JSON fields that are not series values. Additional fields of a fragment or a
	// series are nested under the name of that fragment and series.
	Other Fragments
}

// The API path of measurements, and the JSON field that holds a list of measurements.
const (
	MeasurementsPath = "/measurement/measurements"
	MeasurementsList = "measurements"
)

// ParseMeasurement parses and validates the body of a request that creates a measurement. It ignores
// the fields that the server sets, "id" and "self".
func ParseMeasurement(body []byte) (m Measurement, err error) {
	r := newReader(body)
	m.Source = r.source()
	m.Type, m.Time = r.text("type"), r.time("time")
	r.require("type", m.Type != "")
	r.require("time", !m.Time.IsZero())
	if r.err != nil {
		return Measurement{}, r.err
	}
	for _, g := range r.fragments.Without("id", "self", "source", "time", "type") {
		rest := g.Raw
		if g.Raw[0] == '{' {
			if rest, err = m.takeFragment(g); err != nil {
				return Measurement{}, err
			}
		}
		if rest != nil && !isNull(rest) {
			m.Other = append(m.Other, Fragment{g.Name, rest})
		}
	}
	if len(m.Series) > series.MaxSeries {
		return Measurement{}, fmt.Errorf("%w: the measurement has %d series, but the limit is %d", ErrBounds, len(m.Series), series.MaxSeries)
	}
	return m, nil
}

// ParseNewMeasurement is ParseMeasurement, and also rejects the texts that a new measurement cannot have.
func ParseNewMeasurement(body []byte) (Measurement, error) {
	m, err := ParseMeasurement(body)
	if err != nil {
		return m, err
	}
	err = (&series.Shape{Type: m.Type, Series: m.Series}).CheckTexts()
	if err != nil {
		return Measurement{}, wrongShape("%w", err)
	}
	return m, nil
}

// source parses the required field {"source":{"id":...}}, which identifies the managed object that the
// data belongs to. It records an error if the ID is missing or invalid.
func (r *reader) source() ids.Object {
	source, err := ParseFragments(r.fragments.Get("source"))
	r.require("source.id", err == nil)
	id, err := source.Text("id")
	if err != nil { // some clients send the ID as a number
		id = string(source.Get("id"))
	}
	object, err := ids.ParseObject(id)
	if err != nil {
		r.fault(wrongShape("source.id %.40q is not a valid managed object ID", id))
	}
	return object
}

// takeFragment moves the series in the JSON fragment g into the measurement. The result rest is the
// fragment's JSON without those series, or nil if nothing remains.
func (m *Measurement) takeFragment(g Fragment) (rest json.RawMessage, err error) {
	members, err := ParseFragments(g.Raw)
	if err != nil {
		return nil, err
	}
	var others Fragments
	for _, s := range members {
		if s.Raw[0] != '{' {
			others = append(others, s)
			continue
		}
		parts, err := ParseFragments(s.Raw)
		if err != nil {
			return nil, err
		}
		value := parts.Get("value")
		if value == nil {
			others = append(others, s)
			continue
		}
		n, err := series.ParseNumber(string(value))
		if err != nil {
			return nil, wrongShape("%s.%s.value must be a number, but is %.40s", g.Name, s.Name, value)
		}
		unit, err := parts.Text("unit")
		if err != nil {
			return nil, wrongShape("%s.%s.unit must be a string", g.Name, s.Name)
		}
		m.Series = append(m.Series, series.Series{Fragment: g.Name, Name: s.Name, Unit: unit})
		m.Values = append(m.Values, n)
		parts = parts.Without("value", "unit")
		if len(parts) > 0 {
			others = append(others, Fragment{s.Name, parts.Append(nil)})
		}
	}
	if len(others) == 0 && len(members) > 0 {
		return nil, nil
	}
	return others.Append(nil), nil
}

// AppendMeasurement appends the measurement to dst in Cumulocity IoT's JSON format. base is the URL
// prefix for "self" links.
func AppendMeasurement(dst []byte, m *Measurement, base string) []byte {
	o := newObject(dst)
	o.text("id", m.ID)
	o.text("self", base+MeasurementsPath+"/"+segment(m.ID))
	o.source(m.Source, "", base)
	o.time("time", m.Time)
	o.text("type", m.Type)
	other := m.Other
	for i := 0; i < len(m.Series); {
		fragment := m.Series[i].Fragment
		o.name(fragment)
		in := newObject(o.buf)
		var rest Fragments
		if raw := other.Get(fragment); raw != nil {
			rest, _ = ParseFragments(raw) // cannot fail: takeFragment stored a JSON object
		}
		for ; i < len(m.Series) && m.Series[i].Fragment == fragment; i++ {
			s := &m.Series[i]
			in.name(s.Name)
			one := newObject(in.buf)
			one.name("value")
			one.buf = m.Values[i].AppendText(one.buf)
			one.optional("unit", s.Unit)
			if raw := rest.Get(s.Name); raw != nil {
				more, _ := ParseFragments(raw)
				one.fragments(more)
				rest = rest.Without(s.Name)
			}
			in.buf = one.close()
		}
		in.fragments(rest)
		o.buf = in.close()
		if other != nil {
			other = other.Without(fragment)
		}
	}
	o.fragments(other)
	return o.close()
}

// source writes the "source" field, which refers to the managed object id. The name is omitted if it is
// empty.
func (o *object) source(id ids.Object, name, base string) {
	o.name("source")
	s := newObject(o.buf)
	s.text("id", id.String())
	s.text("self", base+ObjectsPath+"/"+id.String())
	s.optional("name", name)
	o.buf = s.close()
}
