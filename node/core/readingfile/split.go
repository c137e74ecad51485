package readingfile

import (
	"strconv"
	"strings"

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
	digits     *strings.Builder // has the texts of the latest sources, which share its memory
	names      []namedSeries    // the latest series of each column
	row        Row
}

type namedSeries struct {
	series series.Series
	name   string
}

// Each calls visit with one row for each value of m, in the order of the values. The row is reused after the call.
func (s *Splitter) Each(m *api.StoredMeasurement, visit func(*Row) error) error {
	source := s.textOf(m.Device)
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

// textOf returns the text of a source. In the order by time nearly every row has another source, so many texts share
// one allocation.
func (s *Splitter) textOf(source ids.Object) string {
	const maxDigits, sharedBytes = 20, 2 << 10
	if source == s.source && s.sourceText != "" {
		return s.sourceText
	}
	if s.digits == nil || s.digits.Len() > sharedBytes-maxDigits {
		s.digits = new(strings.Builder)
		s.digits.Grow(sharedBytes)
	}
	var buffer [maxDigits]byte
	start := s.digits.Len()
	s.digits.Write(strconv.AppendUint(buffer[:0], uint64(source), 10))
	s.source = source
	s.sourceText = s.digits.String()[start:]
	return s.sourceText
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
