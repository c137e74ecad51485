package provision

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Reasons of a line that is no CSV (RFC 4180).
const (
	bareQuote  = "has a quote inside an unquoted cell"
	afterQuote = "has text after the closing quote of a cell"
	openQuote  = "has a quote that is never closed"
)

// cellReader splits the records of a CSV file into cells. It gives each record to a csv.Reader of its own, so that
// a stray quote costs only the line that it is in.
type cellReader struct {
	source bytes.Reader
	buffer bufio.Reader // spares each csv.Reader the allocation of one
}

// read returns the cells of the record at the front of text, and the length of the record with its line break.
// Blanks around a cell are not part of it, unless they stand in its quotes. The reason is "" for a valid record.
func (c *cellReader) read(text []byte, delimiter byte) (cells []string, n int, reason string) {
	n = firstLine(text)
	if len(bytes.Trim(text[:n], "\r\n")) == 0 { // package csv would go on to the next line
		return []string{""}, n, ""
	}
	cells, n, err := c.parse(text, delimiter)
	if err == nil {
		return cells, n, ""
	}
	n = RecordLength(text)
	record := paddedCell[delimiter].ReplaceAll(text[:n], []byte("$1$2$3"))
	cells, _, err = c.parse(record, delimiter)
	fault, isFault := errors.AsType[*csv.ParseError](err)
	switch {
	case !isFault:
		return cells, n, ""
	case errors.Is(err, csv.ErrBareQuote):
		return nil, n, bareQuote
	case isQuoteAt(bytes.SplitAfter(record, []byte("\n")), fault.Line, fault.Column):
		return nil, n, afterQuote
	}
	return nil, n, openQuote
}

// paddedCell has, for each delimiter, a pattern that matches one cell with its end. Its groups leave out the blanks
// around a quoted cell, which people type and package csv rejects.
var paddedCell = func() map[byte]*regexp.Regexp {
	patterns := map[byte]*regexp.Regexp{}
	for _, delimiter := range delimiters {
		blanks := "[" + strings.ReplaceAll(" \t", string(delimiter), "") + "]*"
		patterns[delimiter] = regexp.MustCompile(fmt.Sprintf(`%s("(?:[^"]|"")*")%[1]s([%c]|\r?\n|\r?$)|([^%[2]c]*[%[2]c]?)`, blanks, delimiter))
	}
	return patterns
}()

func (c *cellReader) parse(text []byte, delimiter byte) (cells []string, n int, err error) {
	c.source.Reset(text)
	c.buffer.Reset(&c.source)
	r := csv.NewReader(&c.buffer)
	r.Comma = rune(delimiter)
	cells, err = r.Read()
	if err != nil {
		return nil, 0, err
	}
	n = int(r.InputOffset())
	lines := bytes.SplitAfter(text[:n], []byte("\n"))
	for i, cell := range cells {
		line, column := r.FieldPos(i)
		if isQuoteAt(lines, line, column) {
			cells[i] = withReturns(cell, lines[line-1:])
		} else {
			cells[i] = strings.TrimFunc(strings.TrimRight(cell, "\r"), padding)
		}
	}
	return cells, n, nil
}

// isQuoteAt reports whether there is a quote at a position that package csv has reported.
func isQuoteAt(lines [][]byte, line, column int) bool {
	return line <= len(lines) && column <= len(lines[line-1]) && lines[line-1][column-1] == '"'
}

// withReturns restores the line breaks CR LF in a quoted cell that begins in the first of lines. Package csv changes them
// to LF, so that an exported value would differ when it is imported again.
func withReturns(cell string, lines [][]byte) string {
	if !strings.Contains(cell, "\n") {
		return cell
	}
	parts := strings.Split(cell, "\n")
	for i := range len(parts) - 1 {
		if bytes.HasSuffix(lines[i], []byte("\r\n")) {
			parts[i] += "\r"
		}
	}
	return strings.Join(parts, "\n")
}

// RecordLength returns the length of the first record of a CSV text, up to the first line break that is not in quotes.
func RecordLength(text []byte) (n int) {
	quotes := 0
	for line := range bytes.Lines(text) {
		n += len(line)
		quotes += bytes.Count(line, []byte(`"`))
		if quotes%2 == 0 {
			break
		}
	}
	return n
}

// padding are blanks, and what comes unseen with text that was copied from a page or a mail:
// no-break space, zero-width space, marks of direction and of byte order.
func padding(r rune) bool {
	switch r {
	case ' ', '\t', '\u00a0', '\u200b', '\u200e', '\u200f', '\u202f', '\ufeff':
		return true
	}
	return false
}
