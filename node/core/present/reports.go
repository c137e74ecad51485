// Package present converts stored records to their API representation. Both the HTTP API and the
// messages that are forwarded to other systems use it, so the two always agree. It accesses neither the
// store nor the clock.
package present

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// deviceTime is the name of the JSON field of a measurement that holds the time according to the
// device's clock, in addition to the server's time.
const deviceTime = "deviceTime"

// Measurement converts a stored measurement to its API representation. The argument row holds the measured
// values, and s gives the measurement's type and the series name of each value.
func Measurement(key series.Key, s *series.Shape, row *series.Row) (m platform.Measurement, err error) {
	if len(row.Values) != len(s.Series) {
		return m, series.ErrRecord
	}
	m = platform.Measurement{ID: key.ID(), Source: key.Device, Time: key.At(), Type: s.Type, Series: s.Series, Values: row.Values}
	for _, other := range [][]byte{[]byte(s.Other), row.Other} {
		if len(other) == 0 {
			continue
		}
		members, err := platform.ParseFragments(other)
		if err != nil {
			return m, err
		}
		m.Other = m.Other.Merge(members)
	}
	if row.Device != 0 {
		m.Other = m.Other.With(deviceTime, append(platform.AppendTime([]byte{'"'}, time.UnixMilli(row.Device)), '"'))
	}
	return m, nil
}

// Event converts a stored event to its API representation. The caller must add the name of the event's
// source.
func Event(key series.Key, stored *series.Event) (e platform.Event, err error) {
	e = platform.Event{ID: key.ID(), Type: stored.Type, Text: stored.Text, Source: key.Device, Time: key.At(), Created: stored.Created, Updated: stored.Updated}
	if stored.Other != nil {
		e.Other, err = platform.ParseFragments(stored.Other)
	}
	if stored.File != nil {
		e.Other = e.Other.With(platform.IsBinary, EventFile(e.ID, stored.File).Fragment())
	}
	return e, err
}

// EventFile returns the API representation of the file that is attached to the event with the given ID.
func EventFile(event string, f *series.File) *platform.EventFile {
	return &platform.EventFile{Event: event, Name: f.Name, Type: f.Type, Length: f.Size}
}

// Alarm converts a stored alarm to its API representation. The caller must add the name of the alarm's
// source, and redact secrets in the alarm's text.
func Alarm(stored *series.Alarm) (a platform.Alarm, err error) {
	a = platform.Alarm{
		ID: stored.First.ID(), Source: stored.First.Device, Type: stored.Type, Text: stored.Text, Severity: stored.Severity, Status: stored.Status,
		Time: time.UnixMilli(stored.Time).UTC(), First: stored.FirstOccurrence(), Count: stored.Count, Created: stored.Created, Updated: stored.Updated,
	}
	if stored.Other != nil {
		a.Other, err = platform.ParseFragments(stored.Other)
	}
	return a, err
}
