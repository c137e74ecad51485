package readingfile

import "io"

// MediaType is the media type of a Parquet file.
const MediaType = "application/vnd.apache.parquet"

// readingColumns describes a file of readings.
var readingColumns = []storedColumn{
	timeColumn(ColumnTime, 0),
	textColumn(ColumnSource, deviceTexts, 0),
	textColumn(ColumnDeviceName, deviceTexts, 1),
	textColumn(ColumnSeries, seriesTexts, 0),
	doubleColumn(ColumnValue, 0),
	textColumn(ColumnUnit, seriesTexts, 1),
	textColumn(ColumnEndpoint, deviceTexts, 2),
	textColumn(ColumnType, seriesTexts, 2),
	optionalTimeColumn(ColumnDeviceTime, 1),
	exactColumn(ColumnExactValue, 0),
}

// Writer writes readings to a Parquet file, in the order in which it gets them.
type Writer struct{ file *fileWriter }

// NewWriter returns a Writer that writes to w. It writes nothing before a row group is full or Close is called.
func NewWriter(w io.Writer) *Writer { return &Writer{newFileWriter(w, readingColumns)} }

// Write adds a row. The caller may reuse r afterwards.
func (w *Writer) Write(r *Row) error {
	g := w.file.filling
	g.addIntegers(r.Time, r.DeviceTime)
	g.addNumber(0, r.Value)
	g.texts[deviceTexts].add(r.Source, r.DeviceName, r.Endpoint)
	g.texts[seriesTexts].add(r.Series, r.Unit, r.Type)
	return w.file.endRow()
}

// Close completes the file, which cannot be read before that. It does not close the underlying writer. The Writer must not
// be used afterwards.
func (w *Writer) Close() error { return w.file.close() }
