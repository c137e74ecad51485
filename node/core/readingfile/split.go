package readingfile

import (
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/present"
)

// Splitter turns measurements into rows. It keeps the texts that consecutive measurements often share. The zero value
// is ready to use.
type Splitter struct {
	source     ids.Object
	sourceText string
	names      map[series.Series]string
	row        Row
}

// maxKeptNames limits the names of series that a Splitter keeps.
const maxKeptNames = 1024

// Each calls visit with one row for each value of m, in the order of the values. The row is reused after the call.
func (s *Splitter) Each(m *api.StoredMeasurement, visit func(*Row) error) error {
	if m.Device != s.source || s.sourceText == "" {
		s.source = m.Device
		s.sourceText = m.Device.String()
	}
	deviceTime := present.DeviceTime(&m.Row)
	for i, value := range m.Row.Values {
		one := m.Shape.Series[i]
		s.row = Row{
			Time: m.Time, Source: s.sourceText, DeviceName: m.SourceName, Series: s.nameOf(one), Value: value, Unit: one.Unit,
			Endpoint: m.Endpoint, Type: m.Shape.Type, DeviceTime: deviceTime,
		}
		err := visit(&s.row)
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Splitter) nameOf(one series.Series) string {
	name, isKnown := s.names[one]
	if isKnown {
		return name
	}
	if s.names == nil || len(s.names) == maxKeptNames {
		s.names = map[series.Series]string{}
	}
	name = SeriesName(one)
	s.names[one] = name
	return name
}

// SeriesName returns the text that a series has in the column ColumnSeries.
func SeriesName(one series.Series) string { return one.Fragment + "." + one.Name }
