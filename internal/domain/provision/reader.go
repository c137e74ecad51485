package provision

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"dormouse/internal/domain/tabletext"
)

// Bounds of a file, in bytes.
const (
	MaxFile = 10_000_000 // unless Options say another
	MaxLine = 64 << 10   // with its line breaks
)

// ErrTooLarge is wrapped where a file goes on behind its bound.
var ErrTooLarge = errors.New("the file is too large")

// Options of a Reader.
type Options struct {
	Rules   Rules
	MaxFile int64 // bytes; 0: MaxFile
	// Names is for a file of endpoint names alone: all other columns are passed over, and
	// a Device has no more than its Endpoint.
	Names bool
	// Partial is for a file that may change devices: a line needs no more than the
	// endpoint. What a new device would lack is in Line.Incomplete.
	Partial bool
}

// Line is one line of a file behind the header: a device, or what is wrong.
type Line struct {
	Number int    // of its first line of text, from 1
	Device Device // with Faults no more than the Endpoint, where that is good
	Faults Faults // those without a Column are of the line as a whole
	// Incomplete are, with Options.Partial, the faults that the line has as a new device.
	Incomplete Faults
	// Details are the attributes and the position in the line. They are empty if the line has Faults.
	Details Details
	// Suspended is true if an export has marked the device as out of service.
	Suspended bool
}

// Reader reads a CSV file of registrations. A line has exactly as many cells as
// the header; lines without any text in them are passed over. After a quote
// that is wrong it goes on with the next line of text. A device that has the
// endpoint or a PSK identity of an earlier good line is at fault.
//
// It holds the text of the file, and some 40 bytes for every name.
type Reader struct {
	text     string
	offset   int // of the next line of text
	header   header
	rules    Rules
	names    bool
	partial  bool
	isSheet  bool // the file is a converted worksheet
	number   int  // of the next line of text
	csv      tabletext.Splitter
	cells    []string // of the current line
	builder  builder
	earlier  earlier
	warnings []string
}

// NewReader reads the file and its header. ErrHeader and ErrNotText say in a sentence what is wrong with
// the file; other errors are of r, or ErrTooLarge.
func NewReader(r io.Reader, o Options) (*Reader, error) {
	limit := cmp.Or(o.MaxFile, MaxFile)
	file, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(file)) > limit {
		return nil, fmt.Errorf("%w: the limit is %d bytes", ErrTooLarge, limit)
	}
	decoded, err := decodeText(file, "")
	if err != nil {
		return nil, err
	}
	text := string(decoded)
	if tabletext.LineLength(text) > MaxLine {
		return nil, fmt.Errorf("%w is longer than %d bytes", ErrHeader, MaxLine)
	}
	reader := &Reader{text: text, rules: o.Rules, names: o.Names, partial: o.Partial, number: 1, earlier: newEarlier()}
	reader.take(reader.readSheetMark(text))
	header, n, err := findHeader(reader.window(), o)
	if err != nil {
		return nil, err
	}
	reader.header = header
	reader.csv.Delimiter = header.delimiter
	reader.take(n)
	err = reader.checkLaterHeaders()
	if err != nil {
		return nil, err
	}
	return reader, nil
}

// checkLaterHeaders returns an error if the unread text has a header with other columns.
func (r *Reader) checkLaterHeaders() error {
	ahead := Reader{text: r.text, offset: r.offset, number: r.number, csv: tabletext.Splitter{Delimiter: r.header.delimiter}}
	for ahead.offset < len(ahead.text) {
		n, reason := ahead.csv.Split(ahead.window())
		if reason != "" {
			n = tabletext.LineLength(ahead.text[ahead.offset:])
		} else if r.header.conflictsWith(ahead.csv.Cells) {
			return fmt.Errorf("%w in line %d %w", ErrHeader, ahead.number, ErrSecondHeader)
		}
		ahead.take(n)
	}
	return nil
}

// Offset is where the next line begins, in the text that Decode returns for the file.
func (r *Reader) Offset() int { return r.offset }

// SkipRecord moves Offset behind the next line, with the line breaks in its quotes, and does not check it.
func (r *Reader) SkipRecord() {
	n, reason := r.readRecord()
	if reason != "" {
		n = tabletext.LineLength(r.text[r.offset:])
	}
	r.take(n)
}

// Unknown are the columns that are no fields, in order. They are passed over, and whoever
// sent the file should be told. A column without a name is one of them once a line with text in it was read;
// RemarkColumn is none.
func (r *Reader) Unknown() []string { return r.header.unknown }

// Warnings say what was passed over in the cells of the lines that were read, each once.
func (r *Reader) Warnings() []string { return r.warnings }

// warn adds a text to the file's warnings, unless they already include it.
func (r *Reader) warn(text string) {
	if !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// Columns are those that are fields or details, by their names in the table, in order.
func (r *Reader) Columns() (names []string) {
	for i, field := range r.header.fields {
		if field >= 0 {
			names = append(names, devices.columns[field].Column)
		} else if name := r.header.detailAt(i); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Next is the next line that is not blank; io.EOF behind the last.
func (r *Reader) Next() (Line, error) {
	for r.offset < len(r.text) {
		line := Line{Number: r.number}
		n, reason := r.readRecord()
		if reason != "" {
			r.take(tabletext.LineLength(r.text[r.offset:]))
			line.Faults = Faults{{Reason: reason}}
			return line, nil
		}
		r.take(n)
		if r.read(&line) {
			return line, nil
		}
	}
	return Line{}, io.EOF
}

// readRecord sets the cells to those of the next record, and returns its length, or the reason why it is invalid.
func (r *Reader) readRecord() (n int, reason string) {
	window := r.window()
	n, reason = r.csv.Split(window)
	r.cells = r.cells[:0]
	for _, cell := range r.csv.Cells {
		r.cells = append(r.cells, strings.Clone(cell)) // a device must not keep the file and its keys in memory
	}
	isCut := len(window) > MaxLine
	switch {
	case tabletext.LineLength(window) > MaxLine, reason == "" && n > MaxLine:
		return n, fmt.Sprintf("is longer than the limit of %d bytes", MaxLine)
	case reason == tabletext.OpenQuote && isCut:
		return n, fmt.Sprintf("has a quote that is not closed within %d bytes", MaxLine)
	}
	return n, reason
}

// window returns enough of the unread text to hold a record, or to show that it exceeds MaxLine.
func (r *Reader) window() string { return r.text[r.offset:min(r.offset+MaxLine+1, len(r.text))] }

// take is done with the next n bytes of the text.
func (r *Reader) take(n int) {
	r.number += strings.Count(r.text[r.offset:r.offset+n], "\n")
	r.offset += n
}

// read makes a device, or faults, out of the cells; false for a blank line, and for a repetition of the header.
func (r *Reader) read(line *Line) bool {
	if !slices.ContainsFunc(r.cells, func(cell string) bool { return cell != "" }) || slices.Equal(r.cells, r.header.cells) {
		return false
	}
	if r.isSheet {
		r.restoreRow()
	}
	switch columns := len(r.header.fields); {
	case len(r.cells) != columns:
		what := "few"
		if len(r.cells) > columns {
			what = "many"
		}
		line.Faults = Faults{{Reason: fmt.Sprintf("has too %s columns: it has %d, but the header has %d", what, len(r.cells), columns)}}
		return true
	case r.rejectFaultyCells(line):
		return true
	}
	b := &r.builder // one for all lines: a device is large
	*b = builder{rules: r.rules}
	r.fill(b)
	if r.names {
		if b.device.Endpoint == "" && len(b.faults) == 0 {
			b.about("endpointId", "is missing")
		}
	} else if r.partial && b.device.Endpoint != "" {
		asNew := builder{device: b.device, rules: r.rules}
		asNew.related()
		line.Incomplete = asNew.faults
	} else {
		b.related()
	}
	details, faults := r.readDetails()
	b.faults = append(b.faults, faults...)
	r.earlier.find(b)
	line.Faults = b.faults
	if len(b.faults) > 0 {
		line.Device.Endpoint = b.device.Endpoint
		return true
	}
	line.Device, line.Details = b.device, details
	if r.header.remark > 0 {
		line.readRemarks(r.cells[r.header.remark-1])
	}
	r.earlier.add(&b.device, line.Number)
	return true
}

// fill sets the fields that have text. A field may have two columns: they must
// agree, or one be empty.
func (r *Reader) fill(b *builder) {
	var given uint64
	for i, field := range r.header.fields {
		s := r.cell(i)
		if field == unnamed && s != "" {
			r.header.fields[i] = -1
			r.header.unknown = append(r.header.unknown, fmt.Sprintf("column %d, which has no name", i+1))
		}
		if field < 0 || s == "" {
			continue
		}
		c := &devices.columns[field]
		if c.Name == "disableTimeout" && isBooleanWord(s) { // as the platform's guide has it
			r.warn("disableTimeout must be a number of seconds, not true or false, so the value is ignored and /1/x/5 is not written")
			continue
		}
		if given&(1<<field) == 0 {
			given |= 1 << field
			if c.Kind == KindInteger {
				s = plainInteger(s)
			}
			if reason := damaged(&c.Field, s); reason != "" {
				b.about(c.Name, reason)
				continue
			}
			if c.Kind == KindBoolean {
				s = plainBoolean(s)
			}
			set(b, c, &b.device, "", s)
			continue
		}
		if first := r.first(field); first != s {
			b.about(c.Name, r.twice(field, i))
		}
	}
}

// cell is the text of a cell, without what Guard added if the line's remark says that it did.
func (r *Reader) cell(i int) string {
	if n := r.header.remark; n > 0 && strings.HasPrefix(r.cells[n-1], guardedRemark) {
		return Unguard(r.cells[i])
	}
	return r.cells[i]
}

// first is the text of the first column of a field that has any.
func (r *Reader) first(field int) string {
	for i, f := range r.header.fields {
		if s := r.cell(i); f == field && s != "" {
			return s
		}
	}
	return ""
}

func (r *Reader) twice(field, column int) string {
	also := devices.columns[field].Also
	if also == "" {
		return fmt.Sprintf("appears again in column %d with a different value", column+1)
	}
	return "and " + also + " must have the same value"
}
