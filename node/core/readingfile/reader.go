package readingfile

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/format"

	"dormouse/codec/series"
)

// RowError says why one row is not a reading. The rows after it can still be read.
type RowError struct {
	Column string
	Cause  string
}

func (e *RowError) Error() string { return fmt.Sprintf("the column %q %s", e.Column, e.Cause) }

// Reader reads the readings of a Parquet file in their order. It finds the columns by their names, and ignores columns
// that it does not know. The time, the series and the value are required. Other columns are empty if they are missing.
type Reader struct {
	footer *footer
	pages  *pageFile
	rows   int64

	ticksPerMilli int64
	isUTC         bool
	// deviceTicksPerMilli is 0 unless the column of the devices' times has timestamps like those of the column of times.
	deviceTicksPerMilli int64

	times       *column[int64]
	deviceTimes *column[int64]
	values      *column[numberCell]
	texts       [len(textColumns)]*column[string]

	groups []rowGroup // those that have not been begun
	left   int64      // the rows that remain in the current group
	exact  string     // the current row's cell of ColumnExactValue
	err    error
}

// textColumns lists the columns of text in the order in which Reader.readRow fills them.
var textColumns = [...]string{ColumnSource, ColumnDeviceName, ColumnSeries, ColumnUnit, ColumnEndpoint, ColumnType, ColumnExactValue}

// NewReader reads the footer of a file of the given size. Errors that are the file's fault wrap ErrFormat or
// ErrTooLarge. A Reader does not have to be closed.
func NewReader(file io.ReaderAt, size int64) (_ *Reader, err error) {
	defer catchDamage(&err)
	f, err := readFooter(file, size)
	if err != nil {
		return nil, err
	}
	r := &Reader{footer: f, groups: f.Groups, pages: newPageFile(file, size)}
	r.rows, err = f.countRows(size)
	if err != nil {
		return nil, err
	}
	if IsSummary(r.HasColumn) {
		return nil, ErrSummaries
	}
	for _, name := range []string{ColumnTime, ColumnSeries, ColumnValue} {
		if !r.HasColumn(name) {
			return nil, unreadable("it has no column %q, so it is not an export of readings", name)
		}
	}
	r.times, err = openColumn(r, ColumnTime, "timestamps", r.timeDecoder)
	if err == nil {
		r.values, err = openColumn(r, ColumnValue, "doubles or integers", numberDecoder)
	}
	if err == nil {
		r.deviceTimes, err = openColumn(r, ColumnDeviceTime, "timestamps", r.deviceTimeDecoder)
	}
	for i := 0; i < len(textColumns) && err == nil; i++ {
		r.texts[i], err = openColumn(r, textColumns[i], "text", textDecoder)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// timeDecoder returns the decoder for a column of timestamps, and notes their type. It returns nil for any other column.
func (r *Reader) timeDecoder(element *format.SchemaElement) decoder[int64] {
	unit, isUTC := timeType(element)
	if unit == 0 {
		return nil
	}
	r.ticksPerMilli = int64(time.Millisecond / unit)
	r.isUTC = isUTC
	return int64Decoder(func(ticks int64) int64 { return ticks })
}

// deviceTimeDecoder is like timeDecoder. It also accepts a column of texts or integers, because other programs choose
// such a type for a column that has only nulls. Any other cell of such a column is a RowError.
func (r *Reader) deviceTimeDecoder(element *format.SchemaElement) decoder[int64] {
	unit, isUTC := timeType(element)
	switch {
	case unit != 0 && isUTC == r.isUTC:
		r.deviceTicksPerMilli = int64(time.Millisecond / unit)
	case unit == 0 && textDecoder(element) == nil:
		return nil
	default:
		return func(_ encoding.Encoding, _ []byte, count int) ([]int64, error) { return make([]int64, count), nil }
	}
	return int64Decoder(func(ticks int64) int64 { return ticks })
}

// openColumn returns the column of that name, or nil if the file lacks it. kind says what decoderFor accepts.
func openColumn[T any](r *Reader, name, kind string, decoderFor func(*format.SchemaElement) decoder[T]) (*column[T], error) {
	index := r.columnIndex(name)
	if index < 0 {
		return nil, nil
	}
	element := &r.footer.Schema[index]
	decode := decoderFor(element)
	if decode == nil {
		return nil, unreadable("the column %q must hold %s", name, kind)
	}
	return newColumn(r.footer, r.pages, index, decode)
}

func (r *Reader) columnIndex(name string) int {
	return slices.IndexFunc(r.footer.Schema, func(e format.SchemaElement) bool { return e.Name == name })
}

// HasColumn reports whether the file has a column of that name.
func (r *Reader) HasColumn(name string) bool { return r.columnIndex(name) >= 0 }

// Rows returns the number of rows in the file.
func (r *Reader) Rows() int64 { return r.rows }

// Read stores the next row in *row, and returns io.EOF after the last one. After a *RowError, the caller may continue
// with the next row. Any other error is final. The row's strings stay valid.
func (r *Reader) Read(row *Row) error {
	for r.left == 0 && r.err == nil {
		r.err = r.beginGroup()
	}
	if r.err != nil {
		return r.err
	}
	r.left--
	var problem *RowError
	problem, r.err = r.readRow(row)
	if problem != nil {
		return problem
	}
	return r.err
}

func (r *Reader) beginGroup() error {
	if len(r.groups) == 0 {
		return io.EOF
	}
	r.left = r.groups[0].Rows
	r.groups = r.groups[1:]
	err := cmp.Or(r.times.beginGroup(), r.deviceTimes.beginGroup(), r.values.beginGroup())
	for _, c := range r.texts {
		err = cmp.Or(err, c.beginGroup())
	}
	return err
}

// readRow takes one cell from each column.
func (r *Reader) readRow(row *Row) (*RowError, error) {
	for i, cell := range [len(textColumns)]*string{&row.Source, &row.DeviceName, &row.Series, &row.Unit, &row.Endpoint, &row.Type, &r.exact} {
		_, err := r.texts[i].next(cell)
		if err != nil {
			return nil, err
		}
	}
	var ticks int64
	lacksTime, err := r.times.next(&ticks)
	if err != nil {
		return nil, err
	}
	var deviceTicks int64
	lacksDeviceTime, err := r.deviceTimes.next(&deviceTicks)
	if err != nil {
		return nil, err
	}
	var value numberCell
	lacksValue, err := r.values.next(&value)
	if err != nil {
		return nil, err
	}
	row.Time = ticks / r.ticksPerMilli
	row.DeviceTime = deviceTicks / max(r.deviceTicksPerMilli, 1)
	row.Value = exactNumber(value.number, r.exact)
	switch {
	case lacksTime:
		return &RowError{ColumnTime, "is empty"}, nil
	case ticks%r.ticksPerMilli != 0:
		return &RowError{ColumnTime, "is more precise than a millisecond"}, nil
	case !lacksDeviceTime && r.deviceTicksPerMilli == 0:
		return &RowError{ColumnDeviceTime, "is not a timestamp like that in the column " + ColumnTime}, nil
	case !lacksDeviceTime && deviceTicks%r.deviceTicksPerMilli != 0:
		return &RowError{ColumnDeviceTime, "is more precise than a millisecond"}, nil
	case lacksValue:
		return &RowError{ColumnValue, "is empty"}, nil
	case !value.isFinite:
		return &RowError{ColumnValue, "is not a finite number"}, nil
	}
	return nil, nil
}

// exactNumber returns the number in the text exact if value is its rounded form. Otherwise somebody has changed the
// column of values after the export, and the changed value counts.
func exactNumber(value series.Number, exact string) series.Number {
	if exact == "" {
		return value
	}
	n, err := series.ParseNumber(exact)
	if err != nil || n.Float64() != value.Float64() {
		return value
	}
	return n
}
