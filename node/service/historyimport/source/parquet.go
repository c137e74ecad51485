package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
	"unicode/utf8"

	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// maxParquetRows bounds the rows of a Parquet file, whose size says little about them. A CSV file of MaxFileSize has fewer.
const maxParquetRows = 200_000_000

// openParquet presents an export as a table, so that the same options and rules apply to it as to a CSV file.
func openParquet(ctx context.Context, file io.ReaderAt, size int64, s *settings) (*Reader, error) {
	in, err := readingfile.NewReader(file, size)
	if err != nil {
		return nil, refuseParquet(err)
	}
	if in.Rows() > maxParquetRows {
		return nil, api.Refuse(api.ErrTooLarge, "The file has %d rows, but the limit is %d. Split it into smaller files.", in.Rows(), maxParquetRows)
	}
	header := readingfile.Columns()
	for i, name := range header {
		if !in.HasColumn(name) {
			header[i] = ""
		}
	}
	c := candidate{headerReader: readHeader(s, header)}
	if !c.isValid() {
		return nil, c.refusal()
	}
	r := &Reader{rows: parquetRows(ctx, file, size), description: Description{Format: "Parquet"}}
	r.adopt(c)
	return r, nil
}

func parquetRows(ctx context.Context, file io.ReaderAt, size int64) rowSource {
	return func(visit rowVisitor) error {
		in, err := readingfile.NewReader(file, size)
		if err != nil {
			return refuseParquet(err)
		}
		cells := parquetCells{timeLayout: time.RFC3339Nano}
		if in.HasLocalTimes() {
			cells.timeLayout = "2006-01-02T15:04:05.999"
		}
		var row readingfile.Row
		for number := 1; ctx.Err() == nil; number++ {
			err = in.Read(&row)
			if err == io.EOF {
				return nil
			}
			invalid, isInvalid := errors.AsType[*readingfile.RowError](err)
			switch {
			case isInvalid:
				err = visit(number, nil, fmt.Sprintf("%s (column %s)", invalid.Cause, invalid.Column))
			case err != nil:
				err = refuseParquet(err)
			default:
				fault := cells.fill(&row)
				err = visit(number, cells.values[:], fault)
			}
			if err != nil {
				return err
			}
		}
		return ctx.Err()
	}
}

// parquetCells holds a row as cells, in the order of readingfile.Columns.
type parquetCells struct {
	timeLayout string
	values     [9]table.Value
}

func (c *parquetCells) fill(row *readingfile.Row) (fault string) {
	text := func(s string) table.Value { return table.Value{Text: s, Name: s} }
	var deviceTime table.Value
	if row.DeviceTime != 0 {
		deviceTime = c.timeCell(row.DeviceTime)
	}
	c.values = [...]table.Value{
		c.timeCell(row.Time),
		text(row.Source), text(row.DeviceName), text(row.Series),
		{Text: row.Value.String(), Kind: table.NumberValue},
		text(row.Unit), text(row.Endpoint), text(row.Type), deviceTime,
	}
	isInvalid := func(s string) bool { return len(s) > maxName || !utf8.ValidString(s) }
	if slices.ContainsFunc([]string{row.Source, row.Series, row.Unit, row.Endpoint, row.Type}, isInvalid) {
		return fmt.Sprintf("the row has a name that is not valid UTF-8, or is longer than %d bytes", maxName)
	}
	return ""
}

func (c *parquetCells) timeCell(ms int64) table.Value {
	return table.Value{Text: time.UnixMilli(ms).UTC().Format(c.timeLayout), Kind: table.TimeValue}
}

func refuseParquet(err error) error {
	switch {
	case errors.Is(err, readingfile.ErrSummaries):
		return refuse(refusalOfSummaries)
	case errors.Is(err, readingfile.ErrTooLarge):
		return api.Refuse(api.ErrTooLarge, "The file is refused, because %v.", err)
	case errors.Is(err, readingfile.ErrFormat):
		return refuse("The file is refused, because %v.", err)
	}
	return err
}
