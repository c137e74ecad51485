package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"dormouse/internal/util/usertext"
)

// Bounds of a file, in bytes.
const (
	MaxFile = 10_000_000 // unless Options say another
	MaxLine = 64 << 10   // with its line breaks
)

// ErrTooLarge is wrapped where a file goes on behind its bound.
var ErrTooLarge = errors.New("provision: the file is too large")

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
// It holds 256 KiB of the file, and some 40 bytes for every name.
type Reader struct {
	in        input
	header    header
	rules     Rules
	names     bool
	partial   bool
	isSheet   bool // the file is a converted worksheet
	headerEnd int
	number    int // of the next line of text
	cells     cells
	builder   builder
	earlier   earlier
	warnings  []string
}

// NewReader reads the header. ErrHeader says in a sentence what is wrong with
// it; other errors are of r, or ErrTooLarge.
func NewReader(r io.Reader, o Options) (*Reader, error) {
	if o.MaxFile == 0 {
		o.MaxFile = MaxFile
	}
	reader := &Reader{in: newInput(usertext.Decode(r), o.MaxFile), rules: o.Rules, names: o.Names, partial: o.Partial, number: 1, earlier: newEarlier()}
	window, err := reader.in.peek()
	if !ended(window) {
		switch err {
		case nil:
			return nil, fmt.Errorf("%w is longer than %d bytes", ErrHeader, MaxLine)
		case io.EOF:
		default:
			return nil, err
		}
	}
	mark := reader.readSheetMark(window)
	header, n, err := findHeader(window[mark:], o)
	if err != nil {
		return nil, err
	}
	reader.header, reader.headerEnd = header, mark+n
	reader.take(window[:mark+n])
	return reader, nil
}

// HeaderEnd is where the first line after the header begins, in the bytes that Decode returns.
func (r *Reader) HeaderEnd() int { return r.headerEnd }

// Unknown are the columns that are no fields, in order. They are passed over, and whoever
// sent the file should be told. A column without a name is one of them once a line with text in it was read;
// RemarkColumn is none.
func (r *Reader) Unknown() []string { return r.header.unknown }

// Warnings say what was passed over in the cells of the lines that were read, each once.
func (r *Reader) Warnings() []string { return r.warnings }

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

// Next is the next line that is not blank; io.EOF behind the last. Any other
// error ends the file, and the lines before it hold.
func (r *Reader) Next() (Line, error) {
	for {
		window, err := r.in.peek()
		if len(window) == 0 && err != nil {
			return Line{}, err
		}
		line := Line{Number: r.number}
		n, reason, open := r.cells.read(window, r.header.delimiter)
		if reason == "" && (n < len(window) || window[n-1] == '\n' || err == io.EOF) {
			r.take(window[:n])
			if r.read(&line) {
				return line, nil
			}
			continue
		}
		if reason, err = r.pass(window, reason, open, err); err != nil {
			return Line{}, err
		}
		line.Faults = Faults{{Reason: reason}}
		return line, nil
	}
}

// pass goes on behind the first line of text, with which the cells cannot be
// read, and says why. end is what keeps the window from being full.
func (r *Reader) pass(window []byte, reason string, open bool, end error) (string, error) {
	incomplete := reason == "" || open || !ended(window)
	switch {
	case incomplete && end != nil && end != io.EOF: // the rest is not to be had
		return "", end
	case end == nil && !ended(window):
		return fmt.Sprintf("is longer than the limit of %d bytes", MaxLine), r.skip()
	case end == nil && open:
		reason = fmt.Sprintf("has a quote that is not closed within %d bytes", MaxLine)
	case end == nil && reason == "":
		reason = fmt.Sprintf("is longer than the limit of %d bytes", MaxLine)
	}
	r.take(window[:firstLine(window)])
	return reason, nil
}

// take is done with lines of text at the front of the window.
func (r *Reader) take(lines []byte) {
	r.number += bytes.Count(lines, []byte{'\n'})
	r.in.discard(len(lines))
}

// skip passes over a line of text of any length.
func (r *Reader) skip() error {
	for {
		window, err := r.in.peek()
		switch n := firstLine(window); {
		case n > 0 && window[n-1] == '\n':
			r.take(window[:n])
			return nil
		case err != nil:
			r.take(window)
			if err == io.EOF {
				return nil
			}
			return err
		}
		r.take(window)
	}
}

// firstLine is the length of the first line of text with its break, or of all.
func firstLine(b []byte) int {
	if i := bytes.IndexByte(b, '\n'); i >= 0 {
		return i + 1
	}
	return len(b)
}

// ended says that the first line of text is there with its break.
func ended(b []byte) bool { return bytes.IndexByte(b, '\n') >= 0 }

// read makes a device, or faults, out of the cells; false for a blank line.
func (r *Reader) read(line *Line) bool {
	c := &r.cells
	if len(c.text) == 0 {
		return false
	}
	if r.isSheet {
		r.restoreRow()
	}
	if c.bad >= 0 {
		r.recodeWindows1252()
	}
	switch columns := len(r.header.fields); {
	case c.bad >= 0:
		f := Fault{Column: r.header.detailAt(c.bad), Reason: "is not UTF-8: save the file as UTF-8"}
		if i := c.bad; i < columns && r.header.fields[i] >= 0 {
			field := &devices.columns[r.header.fields[i]]
			f.Column, f.Name = field.Column, field.Name
		}
		line.Faults = Faults{f}
		return true
	case c.len() != columns:
		what := "few"
		if c.len() > columns {
			what = "many"
		}
		line.Faults = Faults{{Reason: fmt.Sprintf("has too %s columns: it has %d, but the header has %d", what, c.len(), columns)}}
		return true
	case r.isSheet && r.rejectFaultyCells(line):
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
	line.Suspended = r.header.remark > 0 && marksSuspension(c.of(string(c.text), r.header.remark-1))
	r.earlier.add(&b.device, line.Number)
	return true
}

// fill sets the fields that have text. A field may have two columns: they must
// agree, or one be empty.
func (r *Reader) fill(b *builder) {
	text := string(r.cells.text)
	var given uint64
	for i, field := range r.header.fields {
		s := r.cell(text, i)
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
		if first := r.first(text, field); first != s {
			b.about(c.Name, r.twice(field, i))
		}
	}
}

// cell is the text of a cell, without what Guard added if the line's remark says that it did.
func (r *Reader) cell(text string, i int) string {
	if n := r.header.remark; n > 0 && strings.HasPrefix(r.cells.of(text, n-1), guardedRemark) {
		return Unguard(r.cells.of(text, i))
	}
	return r.cells.of(text, i)
}

// first is the text of the first column of a field that has any.
func (r *Reader) first(text string, field int) string {
	for i, f := range r.header.fields {
		if s := r.cell(text, i); f == field && s != "" {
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
