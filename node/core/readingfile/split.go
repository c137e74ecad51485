package readingfile

import (
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/present"
)

// Splitter turns measurements into rows. It keeps the texts that consecutive measurements often share. The zero value
// is ready to use.
type Splitter struct {
	names []namedSeries // the latest series of each column
	row   Row
}

type namedSeries struct {
	series series.Series
	name   string
}

// Each calls visit with one row for each value of m, in the order of the values. The row is reused after the call.
func (s *Splitter) Each(m *api.StoredMeasurement, visit func(*Row) error) error {
	source := m.SourceText
	if source == "" {
		source = m.Device.String()
	}
	deviceTime := present.DeviceTime(&m.Row)
	for i, value := range m.Row.Values {
		one := &m.Shape.Series[i]
		// Assigning a whole Row would copy it, which takes longer than everything else in this loop.
		row := &s.row
		row.Time = m.Time
		row.Source = source
		row.DeviceName = m.SourceName
		row.Series = s.nameOf(i, one)
		row.Value = value
		row.Unit = one.Unit
		row.Endpoint = m.Endpoint
		row.Type = m.Shape.Type
		row.DeviceTime = deviceTime
		err := visit(row)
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
