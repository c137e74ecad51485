package source

import (
	"context"
	"errors"
	"io"
	"strings"

	"dormouse/codec/textfile"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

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
		c.splitter = tabletext.Splitter{Delimiter: dialect.delimiter, TrustsQuotes: dialect.isExport}
		for number := 1; ; {
			err = c.fill(ctx, maxRecord)
			if err != nil || c.text == "" {
				return err
			}
			if number == 1 && tabletext.DeclaresDelimiter(c.text) {
				c.text = c.text[tabletext.LineLength(c.text):]
				number++
				continue
			}
			n, reason, err := c.split(ctx)
			if err != nil {
				return err
			}
			lines, fault := c.takeRecord(n, reason)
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
	splitter tabletext.Splitter
	stream   *textfile.Stream
	text     string // whole lines that have not been read
	isAtEnd  bool   // of the stream
	cells    []table.Value
}

// maxRecord bounds the bytes of a row whose cells contain line breaks. In an export, such a row can be as long as a line.
const maxRecord = 1 << 15

// fill makes sure that the text has at least the given number of bytes, unless the file has ended.
func (c *csvReader) fill(ctx context.Context, length int) error {
	for len(c.text) < length && !c.isAtEnd {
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

// split is tabletext.Splitter.Split for the next row. It reads on if a row of an export continues beyond the text.
func (c *csvReader) split(ctx context.Context) (n int, reason string, err error) {
	for {
		n, reason = c.splitter.Split(c.text)
		if reason != tabletext.OpenQuote || !c.isExport || c.isAtEnd || len(c.text) >= textfile.MaxLine {
			return n, reason, nil
		}
		err = c.fill(ctx, min(2*len(c.text), textfile.MaxLine))
		if err != nil {
			return 0, "", err
		}
	}
}

// takeRecord moves the row that split has found into c.cells, and returns the number of its lines. A row with a fault has
// one line, so that a stray quote hides no other row.
func (c *csvReader) takeRecord(n int, reason string) (lines int, fault string) {
	lines = strings.Count(c.text[:n-1], "\n") + 1
	if lines > 1 && n > maxRecord && !c.isExport {
		n = tabletext.LineLength(c.text)
		reason = tabletext.OpenQuote
	}
	record := c.text[:n]
	c.text = c.text[n:]
	c.cells = c.cells[:0]
	switch {
	case reason != "" && strings.HasPrefix(record, `"INCOMPLETE:`):
		return 1, "the export that wrote this file failed here, so the file is incomplete"
	case reason != "":
		return 1, "the row " + reason
	}
	for _, cell := range c.splitter.Cells {
		c.add(cell)
	}
	return lines, ""
}

// add appends a cell to the row. The splitter has already removed any padding outside the cell's quotes.
func (c *csvReader) add(cell string) {
	text := tabletext.TrimPadding(cell)
	if !c.isExport {
		cell = text
	}
	c.cells = append(c.cells, table.Value{Text: text, Name: cell})
}
