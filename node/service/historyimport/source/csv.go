package source

import (
	"context"
	"errors"
	"io"
	"strings"

	"dormouse/codec/textfile"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// maxRecordLines bounds the lines of a row whose cells contain line breaks.
const maxRecordLines = 100

// csvDialect says how the cells of a CSV file are written.
type csvDialect struct {
	delimiter byte
	isExport  bool // the file is dormouse's own export, in which spaces inside quotes are part of a name
}

// csvRows returns the rows of a CSV file.
func csvRows(ctx context.Context, file io.ReaderAt, size int64, encoding string, dialect csvDialect) rowSource {
	return func(visit rowVisitor) error {
		stream, err := textfile.NewStream(io.NewSectionReader(file, 0, size), encoding)
		if err != nil {
			return err
		}
		c := csvReader{stream: stream, csvDialect: dialect}
		for number := 1; ; {
			err = c.fill(ctx)
			if err != nil || c.text == "" {
				return err
			}
			lines, fault := c.readRecord()
			err = visit(number, c.cells, fault)
			if err != nil {
				return err
			}
			number += lines
		}
	}
}

type csvReader struct {
	csvDialect
	stream  *textfile.Stream
	text    string // whole lines that have not been read
	isAtEnd bool   // of the stream
	cells   []table.Value
}

// maxRecord bounds the bytes of a row whose cells contain line breaks.
const maxRecord = 1 << 15

// fill makes sure that the text has a whole record, unless the file has ended.
func (c *csvReader) fill(ctx context.Context) error {
	for len(c.text) < maxRecord && !c.isAtEnd {
		lines, err := c.stream.Next()
		c.isAtEnd = err == io.EOF
		if err != nil && !c.isAtEnd {
			return refuseText(err)
		}
		c.text += lines
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

func refuseText(err error) error {
	invalid, isInvalid := errors.AsType[*textfile.Error](err)
	_, isLong := errors.AsType[*textfile.LongLineError](err)
	switch {
	case isInvalid:
		return refuse("Line %d is not valid %s. Save the file as UTF-8, or specify the option encoding, such as windows-1252 "+
			"(Western Europe) or windows-1250 (Central Europe).", invalid.Line, invalid.Encoding)
	case isLong:
		return api.Refuse(api.ErrTooLarge, "The file cannot be read, because %v.", err)
	}
	return err
}

// readRecord reads the next row into c.cells, and returns the number of its lines. A row with a fault has one line, so that
// a stray quote hides no other row.
func (c *csvReader) readRecord() (lines int, fault string) {
	line := c.text[:lineLength(c.text)]
	if c.splitSimple(strings.TrimRight(line, "\r\n")) {
		c.text = c.text[len(line):]
		return 1, ""
	}
	record := c.text[:recordLength(c.text)]
	cells, reason := provision.SplitRecord(record, c.delimiter)
	c.cells = c.cells[:0]
	if reason == "" && hidesRows(record, len(cells), c.delimiter) {
		reason = "has a quote that is closed only in a later row"
	}
	if reason != "" {
		c.text = c.text[len(line):]
		if strings.HasPrefix(line, `"INCOMPLETE:`) {
			return 1, "the export that wrote this file failed here, so the file is incomplete"
		}
		return 1, "the row " + reason
	}
	for _, text := range cells {
		c.add(text)
	}
	c.text = c.text[len(record):]
	return max(strings.Count(record, "\n"), 1), ""
}

// hidesRows reports whether each line of a record has the delimiters of a whole row. Two stray quotes, such as ditto marks,
// have then joined rows.
func hidesRows(record string, cells int, delimiter byte) bool {
	lines := 0
	for line := range strings.Lines(record) {
		if strings.Count(line, string(delimiter)) < cells-1 && strings.TrimSpace(line) != "" {
			return false
		}
		lines++
	}
	return lines > 1 && cells > 1
}

func lineLength(text string) int {
	end := strings.IndexByte(text, '\n')
	if end < 0 {
		return len(text)
	}
	return end + 1
}

// recordLength returns the length of the first lines that have an even number of quotes, or that of the first line.
func recordLength(text string) (n int) {
	quotes := 0
	for range maxRecordLines {
		line := text[n : n+lineLength(text[n:])]
		n += len(line)
		quotes += strings.Count(line, `"`)
		if quotes%2 == 0 {
			return n
		}
		if n > maxRecord {
			break
		}
	}
	return lineLength(text)
}

// splitSimple splits a line without an allocation, unless a quoted cell has a quote or a line break inside, or blanks
// around it. A quote inside an unquoted cell, as in a pipe of 3/4", is text.
func (c *csvReader) splitSimple(line string) bool {
	c.cells = c.cells[:0]
	for {
		var text string
		if line != "" && line[0] == '"' {
			end := 1 + strings.IndexByte(line[1:], '"')
			if end == 0 || end+1 < len(line) && line[end+1] != c.delimiter {
				return false
			}
			text = line[1:end]
			line = line[end+1:]
		} else {
			end := strings.IndexByte(line, c.delimiter)
			if end < 0 {
				end = len(line)
			}
			text = trimPadding(line[:end])
			line = line[end:]
			if text != "" && text[0] == '"' {
				return false
			}
		}
		c.add(text)
		if line == "" {
			return true
		}
		line = line[1:]
	}
}

// add appends a cell to the row. The caller has already removed any padding outside the cell's quotes.
func (c *csvReader) add(cell string) {
	text := trimPadding(cell)
	if c.isExport && len(text) < len(cell) {
		c.cells = append(c.cells, table.Value{Text: text, Name: cell})
		return
	}
	if len(text) > 3 && text[0] == '=' && text[1] == '"' && text[len(text)-1] == '"' { // ="007" keeps its zeros in Excel
		text = text[2 : len(text)-1]
	}
	c.cells = append(c.cells, table.Value{Text: text, Name: text})
}

// trimPadding is a fast path for provision.TrimPadding.
func trimPadding(text string) string {
	isVisible := func(b byte) bool { return b > ' ' && b < 0x80 }
	if text == "" || isVisible(text[0]) && isVisible(text[len(text)-1]) {
		return text
	}
	return provision.TrimPadding(text)
}
