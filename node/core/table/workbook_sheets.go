package table

import (
	"context"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/provision"
)

// Limits of [OpenWorkbook]. They admit a full sheet of exported measurements.
const (
	maxWorkbookSize  = 100_000_000
	maxUnpackedSheet = 1_000_000_000
)

const millisPerDay = 24 * 60 * 60 * 1000

// ValueKind says what a cell holds.
type ValueKind uint8

// The kinds of values, with the form of Value.Text for each.
const (
	TextValue    ValueKind = iota
	NumberValue            // a JSON number without an exponent
	PercentValue           // like NumberValue, but the sheet shows a hundred times as much
	TimeValue              // 2026-03-01, 2026-03-01T14:30:00.5 or 14:30:00
	NoValue                // empty; Value.Fault says why
)

// Value is a cell that has been read. The zero value is an empty cell.
type Value struct {
	Text string
	// Name is the cell as the name of something: a number has the leading zeros and the fixed text of its format.
	// It is empty if Fault is set.
	Name  string
	Kind  ValueKind
	Fault provision.CellFault
}

// Workbook reads the sheets of an .xlsx workbook. Unless the context has ended, its errors are sentences for the
// user, without a capital letter and a full stop.
type Workbook struct{ book *book }

// OpenWorkbook opens a workbook of size bytes.
func OpenWorkbook(ctx context.Context, file io.ReaderAt, size int64) (*Workbook, error) {
	if size > maxWorkbookSize {
		return nil, tooLarge("bytes", maxWorkbookSize, copyValues)
	}
	b, err := openBook(ctx, file, size, maxUnpackedSheet)
	if err != nil {
		return nil, err
	}
	return &Workbook{b}, nil
}

// Sheets returns the names of all sheets, including the hidden ones.
func (w *Workbook) Sheets() (names []string) {
	for _, s := range w.book.sheets {
		names = append(names, s.name)
	}
	return names
}

// Copy returns a Workbook that counts the bytes that it unpacks separately, so that a sheet can be read a second time.
func (w *Workbook) Copy() *Workbook {
	b := *w.book
	b.archive = new(*b.archive)
	return &Workbook{&b}
}

// EachRow calls visit for each row of a sheet that has a value, until visit returns an error. The argument sheet is an
// index into Sheets. The cells begin with column A and end with the last value, and visit must not keep the slice.
func (w *Workbook) EachRow(sheet int, visit func(number int, cells []Value) error) error {
	b := w.book
	var cells []Value
	rows := rowReader{book: b, visitMerged: func(_, _, _ int) {}, visitRow: func(r *row) error {
		cells = cells[:0]
		for i := range r.cells {
			c := &r.cells[i]
			cells = append(cells, make([]Value, c.column-1-len(cells))...)
			cells = append(cells, b.valueOf(c))
		}
		err := b.charge(len(cells)) // empty cells take time too
		if err != nil {
			return err
		}
		return visit(r.number, cells)
	}}
	return b.walk(b.sheets[sheet].part, maxUnpackedSheet, rows.add)
}

func (b *book) valueOf(c *cell) Value {
	v := Value{Text: c.value}
	v.Name, v.Fault = b.textOf(c, identifier)
	switch {
	case v.Fault == provision.CellNotCalculated || v.Fault == provision.CellError || v.Fault == provision.CellUnreadable:
		return Value{Kind: NoValue, Fault: v.Fault}
	case c.kind == "b":
		v.Text = v.Name
	case c.kind == "d":
		v.Kind = TimeValue
	case c.isNumber():
		n, _ := strconv.ParseFloat(c.value, 64) // textOf has reported an invalid number
		v.Text, v.Kind = b.formatNumber(n, b.formatOf(c))
	}
	return v
}

func (b *book) formatNumber(n float64, format *numberFormat) (string, ValueKind) {
	switch {
	case format.kind == fullDate || format.kind == partialDate:
		return b.formatTime(n, format), TimeValue
	case format.isPercent:
		return strconv.FormatFloat(n, 'f', -1, 64), PercentValue
	}
	return strconv.FormatFloat(n, 'f', -1, 64), NumberValue
}

// maxDrift is the error that is removed from a time whose format shows whole seconds. A column that was filled by adding
// an hour to each cell has times such as 03:59:59.995.
const maxDrift = 100 * time.Millisecond

// formatTime formats a number of days as the text of a TimeValue. A number that is no valid date stays a number.
func (b *book) formatTime(days float64, format *numberFormat) string {
	at, isValid := b.dateOf(days)
	isTimeOfDay := days >= 0 && days <= 1
	if isTimeOfDay {
		at = time.UnixMilli(int64(math.Round(days * millisPerDay))).UTC()
	}
	whole := at.Round(time.Second)
	if format.decimals == 0 && at.Sub(whole).Abs() < maxDrift {
		at = whole
	}
	switch {
	case isTimeOfDay && at.Day() == 2:
		return "24:00:00"
	case isTimeOfDay:
		return at.Format("15:04:05.999")
	case !isValid:
		return strconv.FormatFloat(days, 'f', -1, 64)
	}
	return strings.TrimSuffix(at.Format("2006-01-02T15:04:05.999"), "T00:00:00")
}

// FormatSerialDate formats a number of days in the date system of 1900 as the text of a TimeValue, or returns "" if it is
// no valid date. It rounds to the second, because a CSV file has too few decimals for a finer time.
func FormatSerialDate(days float64) string {
	const secondsPerDay = millisPerDay / 1000
	var b book
	_, isDate := b.dateOf(days)
	if !isDate && (days < 0 || days > 1) {
		return ""
	}
	return b.formatTime(math.Round(days*secondsPerDay)/secondsPerDay, general)
}
