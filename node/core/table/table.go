package table

import (
	"bufio"
	"io"
	"strconv"
	"strings"

	"dormouse/internal/domain/provision"
)

// Writer writes one table row by row, starting with the header row. Close must be called to flush the
// remaining output; otherwise the table is incomplete.
type Writer interface {
	Row(cells ...Cell) error
	Close() error
}

// Cell is one cell of a table, which holds either text or a number.
type Cell struct {
	text   string
	number bool
}

// Text returns a cell that contains the text s.
func Text(s string) Cell { return Cell{text: s} }

// Number returns a numeric cell. s is the number in JSON notation.
func Number(s string) Cell { return Cell{s, true} }

// MapTexts returns a Writer that applies change to the text of each cell, and passes the row on to w.
func MapTexts(w Writer, change func(string) string) Writer { return mapped{w, change} }

type mapped struct {
	Writer
	change func(string) string
}

func (m mapped) Row(cells ...Cell) error {
	changed := make([]Cell, len(cells))
	for i, c := range cells {
		if !c.number {
			c.text = m.change(c.text)
		}
		changed[i] = c
	}
	return m.Writer.Row(changed...)
}

// CSV returns a Writer that writes comma-separated values (RFC 4180) to w. Text that looks like a
// formula is prefixed with an apostrophe.
func CSV(w io.Writer) Writer { return newRows(w, escapeFormula, "\r\n") }

// CSVLines is like CSV, but ends each row with a line feed alone, as the output of a command does.
func CSVLines(w io.Writer) Writer { return newRows(w, escapeFormula, "\n") }

// Guarded is like CSV, but escapes text with provision.Guard, which an import can reverse exactly.
func Guarded(w io.Writer) Writer { return newRows(w, provision.Guard, "\r\n") }

// ByteOrderMark is written at the start of CSV files that are meant for spreadsheets. Without it, Excel
// interprets UTF-8 as a legacy code page.
const ByteOrderMark = "\ufeff"

// Download is like Guarded, but starts the file with a ByteOrderMark, because users open it in a spreadsheet.
func Download(w io.Writer) Writer {
	r := newRows(w, provision.Guard, "\r\n")
	_, _ = r.out.WriteString(ByteOrderMark) // cannot fail, because the mark fits into the buffer
	return r
}

// rows quotes cells with provision.AppendCell. Unlike package csv, it also quotes a text that ends with a space, so that
// an import can tell that space from padding.
type rows struct {
	out     *bufio.Writer
	guard   func(string) string
	lineEnd string

	// texts has the previous text of each column. Encoding is costly, and many columns repeat their text.
	texts []encodedText
}

type encodedText struct {
	original string
	encoded  []byte
}

func newRows(w io.Writer, guard func(string) string, lineEnd string) *rows {
	return &rows{out: bufio.NewWriter(w), guard: guard, lineEnd: lineEnd}
}

func (r *rows) Row(cells ...Cell) error {
	for len(r.texts) < len(cells) {
		r.texts = append(r.texts, encodedText{})
	}
	line := r.out.AvailableBuffer()
	for i, c := range cells {
		if i > 0 {
			line = append(line, ',')
		}
		if c.number {
			line = append(line, c.text...)
			continue
		}
		last := &r.texts[i]
		if c.text != last.original {
			*last = encodedText{c.text, r.appendText(last.encoded[:0], c.text)}
		}
		line = append(line, last.encoded...)
	}
	_, err := r.out.Write(append(line, r.lineEnd...))
	return err
}

func (r *rows) appendText(dst []byte, text string) []byte {
	if isPlain(text) {
		return append(dst, text...)
	}
	return provision.AppendCell(dst, r.guard(text))
}

// isPlain recognizes most of the texts that need neither a guard nor quotes, such as times, IDs and names.
func isPlain(text string) bool {
	for i := range len(text) {
		c := text[i]
		isAlphanumeric := '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z'
		if !isAlphanumeric && (i == 0 || c != '-' && c != '.' && c != ':' && c != '_') {
			return false
		}
	}
	return true
}

func (r *rows) Close() error { return r.out.Flush() }

// escapeFormula prefixes text with an apostrophe if a spreadsheet would otherwise evaluate the text as a
// formula.
func escapeFormula(text string) string {
	if text != "" && strings.ContainsRune("=+-@\t\r", rune(text[0])) {
		return "'" + text
	}
	return text
}

// maxExactDigits is the number of significant digits that a spreadsheet stores for a number.
const maxExactDigits = 15

// number converts the text of a numeric cell to a float64 for a workbook. An integer with more
// significant digits than a spreadsheet can store is returned as text, because it may be an ID or a
// counter that rounding would corrupt.
func number(text string) any {
	v, err := strconv.ParseFloat(text, 64)
	if whole := !strings.ContainsAny(text, ".eE"); err != nil || whole && len(strings.Trim(text, "-0")) > maxExactDigits {
		return text
	}
	return v
}
