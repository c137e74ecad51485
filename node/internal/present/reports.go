// Package present turns stored records into what the API shows. The API and the messages of data
// out both use it, so they cannot differ. It reads no store and no clock.
package present

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// deviceTime is the member with what the device's clock said, beside the server's time.
const deviceTime = "deviceTime"

// Measurement converts a row with its shape.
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

// Event converts an event. The caller adds the name of its source.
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

// EventFile converts the file of the event with an ID.
func EventFile(event string, f *series.File) *platform.EventFile {
	return &platform.EventFile{Event: event, Name: f.Name, Type: f.Type, Length: f.Size}
}

// Alarm converts an alarm. The caller adds the name of its source, and blanks secrets in its text.
func Alarm(stored *series.Alarm) (a platform.Alarm, err error) {
	a = platform.Alarm{
		ID: stored.First.ID(), Source: stored.First.Device, Type: stored.Type, Text: stored.Text, Severity: stored.Severity, Status: stored.Status,
		Time: time.UnixMilli(stored.Time).UTC(), First: stored.First.At(), Count: stored.Count, Created: stored.Created, Updated: stored.Updated,
	}
	if stored.Other != nil {
		a.Other, err = platform.ParseFragments(stored.Other)
	}
	return a, err
}
