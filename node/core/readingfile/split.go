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
	names      []namedSeries // the latest series of each column
	row        Row
}

type namedSeries struct {
	series series.Series
	name   string
}

// Each calls visit with one row for each value of m, in the order of the values. The row is reused after the call.
func (s *Splitter) Each(m *api.StoredMeasurement, visit func(*Row) error) error {
	if m.Device != s.source || s.sourceText == "" {
		s.source = m.Device
		s.sourceText = m.Device.String()
	}
	deviceTime := present.DeviceTime(&m.Row)
	for i, value := range m.Row.Values {
		one := &m.Shape.Series[i]
		s.row = Row{
			Time: m.Time, Source: s.sourceText, DeviceName: m.SourceName, Series: s.nameOf(i, one), Value: value, Unit: one.Unit,
			Endpoint: m.Endpoint, Type: m.Shape.Type, DeviceTime: deviceTime,
		}
		err := visit(&s.row)
		if err != nil {
			return err
		}
	}
	return nil
}

// nameOf returns the name of the series that a measurement has in a column. The columns must be asked for in order.
func (s *Splitter) nameOf(column int, one *series.Series) string {
	if column == len(s.names) {
		s.names = append(s.names, namedSeries{*one, SeriesName(*one)})
	}
	known := &s.names[column]
	if known.series.Fragment != one.Fragment || known.series.Name != one.Name {
		*known = namedSeries{*one, SeriesName(*one)}
	}
	return known.name
}

// SeriesName returns the text that a series has in the column ColumnSeries.
func SeriesName(one series.Series) string { return one.Fragment + "." + one.Name }
