package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// MaxFileSize is the size, in bytes, of the largest file that can be imported.
const MaxFileSize = 4 << 30

// rowVisitor receives a row, or the fault why its cells cannot be told apart. It must not keep the slice.
type rowVisitor func(number int, cells []table.Value, fault string) error

// rowSource visits all rows of a table. It can be called again, even by its visitor.
type rowSource func(rowVisitor) error

func refuse(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, format, args...)
}

// Open recognizes the format of a file of size bytes, and finds its header. The Reader works until ctx ends.
// If the options or the file are at fault, the errors of Open and of the Reader are refusals of package api.
func Open(ctx context.Context, file io.ReaderAt, size int64, o Options) (*Reader, error) {
	s, err := o.compile()
	if err != nil {
		return nil, err
	}
	if size > MaxFileSize {
		return nil, api.Refuse(api.ErrTooLarge, "The file is larger than the limit of %d GiB. Split it into smaller files.", MaxFileSize>>30)
	}
	format, err := formatOf(file, size)
	switch {
	case err != nil:
		return nil, err
	case format == formatParquet:
		return openParquet(ctx, file, size, s)
	case format == formatWorkbook:
		return openWorkbook(ctx, file, size, s)
	case format == formatSample:
		return openSample(ctx, file, size, s)
	}
	return openCSV(ctx, file, size, s)
}

// The formats of files.
const (
	formatCSV      = "CSV"
	formatWorkbook = "xlsx"
	formatParquet  = "Parquet"
	formatSample   = "sample"
)

func formatOf(file io.ReaderAt, size int64) (string, error) {
	head := make([]byte, min(size, 64))
	_, err := file.ReadAt(head, 0)
	if err != nil && err != io.EOF {
		return "", fmt.Errorf("reading the file: %w", err)
	}
	binary := provision.DescribeBinary(head)
	switch {
	case strings.HasPrefix(string(head), readingfile.Magic):
		return formatParquet, nil
	case table.IsWorkbook(head):
		return formatWorkbook, nil
	case strings.HasPrefix(string(head), sampleMagic):
		return formatSample, nil
	case binary != "":
		return "", refuse("The file cannot be read, because it is %s.", binary)
	}
	return formatCSV, nil
}

func openCSV(ctx context.Context, file io.ReaderAt, size int64, s *settings) (*Reader, error) {
	var best candidate
	var r Reader
	for _, delimiter := range s.delimiters() {
		c, err := findHeader(csvRows(ctx, file, size, s.Encoding, csvDialect{delimiter: delimiter}), s)
		if err != nil {
			return nil, err
		}
		if c.isBetterThan(best) {
			best = c
			rows := csvRows(ctx, file, size, s.Encoding, csvDialect{delimiter, c.isValid() && c.isExport})
			r = Reader{rows: rows, description: Description{Format: formatCSV, Delimiter: characterNames[string(delimiter)]}}
		}
	}
	if !best.isValid() {
		return nil, best.refusal()
	}
	best.isGuarded = best.isExport
	r.isOwnCSV = best.isExport && r.description.Delimiter == "comma"
	return r.adopt(best)
}

func openWorkbook(ctx context.Context, file io.ReaderAt, size int64, s *settings) (*Reader, error) {
	book, err := table.OpenWorkbook(ctx, file, size)
	if err != nil {
		return nil, refuseWorkbook(ctx, err)
	}
	once := func(sheet int) rowSource { return sheetRows(ctx, book, sheet) }
	again := func(sheet int) rowSource {
		return func(visit rowVisitor) error { return sheetRows(ctx, book.Copy(), sheet)(visit) }
	}
	return openSheets(book.Sheets(), once, again, s)
}

// openSheets chooses the one of the named sheets that has readings. It searches them with once, and reads that one with again.
func openSheets(names []string, once, again func(int) rowSource, s *settings) (*Reader, error) {
	isChosen := func(name string) bool { return s.Sheet == "" || strings.EqualFold(name, s.Sheet) }
	if !slices.ContainsFunc(names, isChosen) {
		return nil, refuse("The workbook has no sheet %s. Its sheets are %s.", quote(s.Sheet), listNames(names))
	}
	var best candidate
	sheet := 0
	for i, name := range names {
		if !isChosen(name) {
			continue
		}
		c, err := findHeader(once(i), s)
		if err != nil {
			return nil, err
		}
		if c.isValid() && best.isValid() {
			return nil, refuse("The sheets %s and %s both have readings. Import one after the other, with the option sheet.",
				quote(names[sheet]), quote(name))
		}
		if c.isBetterThan(best) {
			best = c
			sheet = i
		}
	}
	if !best.isValid() {
		return nil, best.refusal()
	}
	r := &Reader{description: Description{Format: formatWorkbook, Sheet: names[sheet]}}
	r.rows = again(sheet)
	if len(names) > 1 {
		r.description.Notes = []string{"These sheets are not imported: " + listNames(slices.Delete(names, sheet, sheet+1)) + "."}
	}
	return r.adopt(best)
}

func sheetRows(ctx context.Context, book *table.Workbook, sheet int) rowSource {
	return func(visit rowVisitor) error {
		var visitErr error
		err := book.EachRow(sheet, func(number int, cells []table.Value) error {
			for i := range cells {
				cells[i].Text = tabletext.TrimPadding(cells[i].Text)
				cells[i].Name = tabletext.TrimPadding(cells[i].Name)
			}
			visitErr = visit(number, cells, "")
			return visitErr
		})
		if err == nil || visitErr != nil {
			return visitErr
		}
		return refuseWorkbook(ctx, err)
	}
}

func refuseWorkbook(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, table.ErrWorkbookTooLarge):
		return api.Refuse(api.ErrTooLarge, "The file cannot be read, because %v.", err)
	}
	return refuse("The file cannot be read, because %v.", err)
}

func isEmpty(cells []table.Value) bool {
	for i := range cells {
		if cells[i].Text != "" || cells[i].Kind == table.NoValue {
			return false
		}
	}
	return true
}

// listNames quotes the first names of a list.
func listNames(names []string) string {
	const most = 20
	var quoted []string
	for _, name := range names[:min(len(names), most)] {
		quoted = append(quoted, quote(name))
	}
	if len(names) > most {
		quoted = append(quoted, "…")
	}
	return strings.Join(quoted, ", ")
}
