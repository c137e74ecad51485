package source

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// maxParquetRows bounds the rows of a Parquet file, whose size says little about them. A CSV file of MaxFileSize has fewer.
const maxParquetRows = 200_000_000

// openParquet presents a Parquet file as a table, so that the same options and rules apply to it as to a CSV file.
func openParquet(ctx context.Context, file io.ReaderAt, size int64, s *settings) (*Reader, error) {
	in, err := readingfile.OpenTable(file, size)
	if err != nil {
		return nil, refuseParquet(err)
	}
	if in.Rows() > maxParquetRows {
		return nil, api.Refuse(api.ErrTooLarge, "The file has %d rows, but the limit is %d. Split it into smaller files.", in.Rows(), maxParquetRows)
	}
	c := candidate{headerReader: readHeader(s, in.Names())}
	if !c.isValid() {
		return nil, refuse("%s The file has the columns %s.", c.fault, listNames(c.header))
	}
	p := parquetTable{layout: c.layout, value: slices.Index(c.header, readingfile.ColumnValue), exact: absent}
	if c.isExport && p.value != absent {
		c.recognize(&p.exact, "", []string{provision.PlainName(readingfile.ColumnExactValue)}, "exact form of rounded values")
	}
	r := &Reader{description: Description{Format: formatParquet}}
	r.rows = func(visit rowVisitor) error { return refuseParquet(p.eachRow(ctx, file, size, visit)) }
	return r.adopt(c)
}

// parquetTable reads the columns of a Parquet file that a layout needs.
type parquetTable struct {
	*layout
	value, exact int // exact is absent unless the file is an export
}

func (p parquetTable) eachRow(ctx context.Context, file io.ReaderAt, size int64, visit rowVisitor) error {
	in, err := readingfile.OpenTable(file, size)
	for i := 0; i < len(p.uses) && err == nil; i++ {
		mayHoldClocks := slices.Contains(p.uses, "date") && in.HasTextsOrClocks(i) // see lastUnusedClock
		if p.uses[i] != "" || mayHoldClocks {
			err = in.Select(i)
		}
	}
	for number := 1; err == nil; number++ {
		var cells []table.Value
		cells, err = in.Read()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if p.exact != absent && cells[p.exact].Text != "" {
			cells[p.value].Text = readingfile.ExactText(cells[p.value].Text, cells[p.exact].Text)
		}
		err = cmp.Or(visit(number, cells, ""), ctx.Err())
	}
	return err
}

func refuseParquet(err error) error {
	switch {
	case errors.Is(err, readingfile.ErrTooLarge):
		return api.Refuse(api.ErrTooLarge, "The file is refused, because %v.", err)
	case errors.Is(err, readingfile.ErrFormat):
		return refuse("The file is refused, because %v.", err)
	}
	return err
}
