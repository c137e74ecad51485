package platform

import (
	"encoding/json"
	"time"
)

// AlarmJSON is an alarm as the API shows it. The request that creates an alarm has the same form.
type AlarmJSON struct {
	ID       string    `json:"id,omitempty"`
	Self     string    `json:"self,omitempty"`
	Source   Source    `json:"source"`
	Type     string    `json:"type"`
	Text     string    `json:"text"`
	Severity string    `json:"severity"`
	Status   string    `json:"status,omitempty"`
	Time     time.Time `json:"time"` // when the alarm was last raised
	Count    int64     `json:"count,omitempty"`
	First    time.Time `json:"firstOccurrenceTime,omitzero"` // present only if Count is more than 1
	Created  time.Time `json:"creationTime,omitzero"`
	Updated  time.Time `json:"lastUpdated,omitzero"`
	Members  Members   `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (a *AlarmJSON) UnmarshalJSON(text []byte) error { return DecodeObject(text, a, &a.Members) }

// MarshalJSON implements json.Marshaler.
func (a AlarmJSON) MarshalJSON() ([]byte, error) {
	type fields AlarmJSON
	return EncodeObject(fields(a), a.Members)
}

// AlarmChangeJSON is the request that changes alarms. Omitted fields keep their values.
type AlarmChangeJSON struct {
	Text     *string `json:"text,omitempty"`
	Severity string  `json:"severity,omitempty"`
	Status   string  `json:"status,omitempty"`
}

// EventJSON is an event as the API shows it. The request that creates an event has the same form.
type EventJSON struct {
	ID      string         `json:"id,omitempty"`
	Self    string         `json:"self,omitempty"`
	Source  Source         `json:"source"`
	Type    string         `json:"type"`
	Text    string         `json:"text"`
	Time    time.Time      `json:"time"`
	Created time.Time      `json:"creationTime,omitzero"`
	Updated time.Time      `json:"lastUpdated,omitzero"`
	File    *EventFileJSON `json:"c8y_IsBinary,omitempty"`
	Members Members        `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (e *EventJSON) UnmarshalJSON(text []byte) error { return DecodeObject(text, e, &e.Members) }

// MarshalJSON implements json.Marshaler.
func (e EventJSON) MarshalJSON() ([]byte, error) {
	type fields EventJSON
	return EncodeObject(fields(e), e.Members)
}

// EventFileJSON describes the file of an event. Within the event, it has neither Self nor Source.
type EventFileJSON struct {
	Self   string `json:"self,omitempty"`
	Source string `json:"source,omitempty"` // the ID of the event
	Name   string `json:"name"`
	Type   string `json:"type"`
	Length int64  `json:"length"`
}

// MeasurementJSON is a measurement as the API shows it. The request that creates a measurement has the same form. The
// series are in the fragments, from which ParseMeasurement extracts them.
type MeasurementJSON struct {
	ID      string    `json:"id,omitempty"`
	Self    string    `json:"self,omitempty"`
	Source  Source    `json:"source"`
	Time    time.Time `json:"time"`
	Type    string    `json:"type"`
	Members Members   `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (m *MeasurementJSON) UnmarshalJSON(text []byte) error { return DecodeObject(text, m, &m.Members) }

// MarshalJSON implements json.Marshaler.
func (m MeasurementJSON) MarshalJSON() ([]byte, error) {
	type fields MeasurementJSON
	return EncodeObject(fields(m), m.Members)
}

// SeriesTableJSON is a table of series as the API shows it.
type SeriesTableJSON struct {
	// Values has a row for each time, and in it a cell for each series. A cell is nil, or has a number for each aggregation
	// function.
	Values    map[string][]map[string]json.Number `json:"values"`
	Series    []SeriesName                        `json:"series"`
	Truncated bool                                `json:"truncated"`
}

// A SeriesName names a column of a table of series.
type SeriesName struct {
	Type string `json:"type"` // the fragment
	Name string `json:"name"`
	Unit string `json:"unit,omitempty"`
}

// LastValueJSON is the last known value of a resource as the API shows it.
type LastValueJSON struct {
	Path  string          `json:"path"`
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value"`

	// For a value of an unknown type, Bytes has its bytes in hexadecimal, and Number and Text have what they probably mean.
	Bytes  *string         `json:"bytes,omitempty"`
	Number json.RawMessage `json:"number,omitempty"`
	Text   string          `json:"text,omitempty"`

	Time       Timestamp `json:"time,omitzero"`
	DeviceTime Timestamp `json:"deviceTime,omitzero"`
	Outdated   bool      `json:"outdated,omitempty"`
}
