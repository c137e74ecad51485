package table

import (
	"bufio"
	"encoding/csv"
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
func CSV(w io.Writer) Writer {
	c := csv.NewWriter(w)
	c.UseCRLF = true
	return &rows{csv: c, guard: escapeFormula}
}

// CSVLines is like CSV, but ends each row with a line feed alone, as the output of a command does.
func CSVLines(w io.Writer) Writer { return &rows{csv: csv.NewWriter(w), guard: escapeFormula} }

// ByteOrderMark is written at the start of CSV files that are meant for spreadsheets. Without it, Excel
// interprets UTF-8 as a legacy code page.
const ByteOrderMark = "\ufeff"

// Download returns a Writer for a CSV file that users open in a spreadsheet. The file starts with a
// ByteOrderMark, and its text cells are escaped with provision.Guard.
func Download(w io.Writer) Writer {
	buffered := bufio.NewWriter(w)
	_, _ = buffered.WriteString(ByteOrderMark) // cannot fail, because the mark fits into the buffer
	c := csv.NewWriter(buffered)               // reuses that buffer, and therefore also flushes it
	c.UseCRLF = true
	return &rows{csv: c, guard: provision.Guard}
}

type rows struct {
	guard func(string) string
	csv   *csv.Writer
	cell  []string

	// texts has the previous text of each column. Guarding is costly, and many columns repeat their text.
	texts []guardedText
}

type guardedText struct{ original, guarded string }

func (r *rows) Row(cells ...Cell) error {
	r.cell = r.cell[:0]
	for len(r.texts) < len(cells) {
		r.texts = append(r.texts, guardedText{})
	}
	for i, c := range cells {
		if c.number {
			r.cell = append(r.cell, c.text)
			continue
		}
		if c.text != r.texts[i].original {
			r.texts[i] = guardedText{c.text, r.guard(c.text)}
		}
		r.cell = append(r.cell, r.texts[i].guarded)
	}
	return r.csv.Write(r.cell)
}

func (r *rows) Close() error {
	r.csv.Flush()
	return r.csv.Error()
}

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
