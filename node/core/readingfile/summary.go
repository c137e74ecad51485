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

// summaryColumns describes a file of summaries. The last three columns are like ColumnExactValue.
var summaryColumns = []storedColumn{
	timeColumn(ColumnTime, 0),
	textColumn(ColumnSource, deviceTexts, 0),
	textColumn(ColumnDeviceName, deviceTexts, 1),
	textColumn(ColumnSeries, seriesTexts, 0),
	integerColumn("count", 1),
	doubleColumn("min", 0),
	doubleColumn("max", 1),
	doubleColumn("mean", 3),
	doubleColumn("last", 2),
	textColumn(ColumnUnit, seriesTexts, 1),
	textColumn(ColumnEndpoint, deviceTexts, 2),
	exactColumn("exact_min", 0),
	exactColumn("exact_max", 1),
	exactColumn("exact_last", 2),
}

// SummaryWriter writes summaries to a Parquet file, in the order in which it gets them.
type SummaryWriter struct {
	file  *fileWriter
	names Splitter
}

// NewSummaryWriter returns a SummaryWriter that writes to w.
func NewSummaryWriter(w io.Writer) *SummaryWriter {
	return &SummaryWriter{file: newFileWriter(w, summaryColumns)}
}

// Write adds a summary.
func (w *SummaryWriter) Write(s *api.Summary) error {
	g := w.file.filling
	g.addIntegers(s.Start, int64(s.Count))
	g.addNumber(0, s.Min)
	g.addNumber(1, s.Max)
	g.addNumber(2, s.Last)
	g.doubles[3] = append(g.doubles[3], s.Mean)
	g.texts[deviceTexts].add(s.Source.String(), s.SourceName, s.Endpoint)
	g.texts[seriesTexts].add(w.names.nameOf(0, &s.Series), s.Series.Unit, "")
	return w.file.endRow()
}

// Close completes the file. It does not close the underlying writer.
func (w *SummaryWriter) Close() error { return w.file.close() }
