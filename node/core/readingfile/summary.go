package readingfile

import (
	"io"

	"dormouse/node/api"
)

// SummaryColumns returns the names of the columns that a file of summaries has in both CSV and Parquet, in their order.
func SummaryColumns() []string {
	return []string{
		ColumnTime, ColumnSource, ColumnDeviceName, ColumnSeries, "count", "min", "max", "mean", "last", ColumnUnit, ColumnEndpoint,
	}
}

// ErrSummaries is the error of NewReader for a file of summaries. It wraps ErrFormat.
var ErrSummaries = unreadable("it holds summaries instead of readings")

// IsSummary reports whether a file has the columns of summaries instead of those of readings.
func IsSummary(hasColumn func(name string) bool) bool {
	return hasColumn(ColumnSeries) && hasColumn("count") && hasColumn("mean") && !hasColumn(ColumnValue)
}

// storedSummary is a summary with the types that it has in the file. The last three columns are like ColumnExactValue.
type storedSummary struct {
	Time       int64   `parquet:"time,timestamp(millisecond:utc),plain"`
	Source     string  `parquet:"source,dict"`
	DeviceName string  `parquet:"device_name,dict"`
	Series     string  `parquet:"fragment.series,dict"`
	Count      int64   `parquet:"count"`
	Min        float64 `parquet:"min"`
	Max        float64 `parquet:"max"`
	Mean       float64 `parquet:"mean"`
	Last       float64 `parquet:"last"`
	Unit       string  `parquet:"unit,dict"`
	Endpoint   string  `parquet:"endpoint,dict"`
	ExactMin   string  `parquet:"exact_min,optional,plain"`
	ExactMax   string  `parquet:"exact_max,optional,plain"`
	ExactLast  string  `parquet:"exact_last,optional,plain"`
}

// SummaryWriter writes summaries to a Parquet file, in the order in which it gets them.
type SummaryWriter struct{ file *fileWriter[storedSummary] }

// NewSummaryWriter returns a SummaryWriter that writes to w.
func NewSummaryWriter(w io.Writer) *SummaryWriter {
	return &SummaryWriter{newFileWriter[storedSummary](w)}
}

// Write adds a summary.
func (w *SummaryWriter) Write(s *api.Summary) error {
	stored := storedSummary{
		Time: s.Start, Source: s.Source.String(), DeviceName: s.SourceName, Series: SeriesName(s.Series),
		Count: int64(s.Count), Mean: s.Mean, Unit: s.Series.Unit, Endpoint: s.Endpoint,
	}
	stored.Min, stored.ExactMin = splitNumber(s.Min)
	stored.Max, stored.ExactMax = splitNumber(s.Max)
	stored.Last, stored.ExactLast = splitNumber(s.Last)
	return w.file.add(stored, rowTexts{stored.Source, stored.DeviceName, stored.Series, stored.Unit, stored.Endpoint})
}

// Close completes the file. It does not close the underlying writer.
func (w *SummaryWriter) Close() error { return w.file.close() }
