package source

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"dormouse/codec/textfile"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// The limits of a sample. Its rows include all those in which the header is looked for.
const (
	sampleRows      = 2 * lastHeaderRow
	sampleTextBytes = 32 << 10
	sampleCellBytes = 96 << 10 // of all sheets together
	maxSampleBytes  = 768 << 10
)

// sampleMagic is the beginning of an encoded sample.
const sampleMagic = `{"sampleOf":`

var (
	errSampleIsFull  = errors.New("the sample has enough rows")
	errDamagedSample = refuse("The first rows of the file have been damaged on their way. Choose the file again.")
)

// Sample holds the first rows of a file. It is small enough to travel in a form, so a user can try settings without sending
// the file again, and no node has to keep the file. [Open] accepts an encoded sample in place of its file.
type Sample struct {
	Format string `json:"sampleOf"`       // as in a Description
	Text   []byte `json:"text,omitempty"` // the first lines of a CSV file
	// Foreign is the first cell of a CSV file that is not UTF-8, wherever it is.
	Foreign []byte        `json:"foreign,omitempty"`
	Sheets  []sampleSheet `json:"sheets,omitempty"` // a Parquet file has one, whose header is row 0
}

type sampleSheet struct {
	Name string      `json:"name"`
	Rows []sampleRow `json:"rows"`
}

type sampleRow struct {
	Number int           `json:"row"`
	Cells  []table.Value `json:"cells"`
}

// TakeSample returns the encoded sample of a file of size bytes. Its errors are like those of Open.
func TakeSample(ctx context.Context, file io.ReaderAt, size int64) (string, error) {
	format, err := formatOf(file, size)
	if err != nil {
		return "", err
	}
	s := Sample{Format: format}
	switch format {
	case formatParquet:
		err = s.takeParquet(ctx, file, size)
	case formatWorkbook:
		err = s.takeWorkbook(ctx, file, size)
	default:
		err = s.takeText(ctx, file, size)
	}
	if err != nil {
		return "", err
	}
	encoded, err := json.Marshal(s)
	return string(encoded), err
}

// ParseSample decodes a result of TakeSample, which may have passed through a user's hands.
func ParseSample(encoded string) (*Sample, error) {
	var s Sample
	if len(encoded) > maxSampleBytes || json.Unmarshal([]byte(encoded), &s) != nil || len(s.Text) > sampleTextBytes {
		return nil, errDamagedSample
	}
	for _, sheet := range s.Sheets {
		if slices.ContainsFunc(sheet.Rows, func(r sampleRow) bool { return r.Number < 0 || len(r.Cells) == 0 }) {
			return nil, errDamagedSample
		}
	}
	return &s, nil
}

func openSample(ctx context.Context, file io.ReaderAt, size int64, s *settings) (*Reader, error) {
	encoded, err := io.ReadAll(io.NewSectionReader(file, 0, min(size, maxSampleBytes+1)))
	if err != nil {
		return nil, err
	}
	sample, err := ParseSample(string(encoded))
	if err != nil {
		return nil, err
	}
	return sample.open(ctx, s)
}

func (s *Sample) open(ctx context.Context, with *settings) (*Reader, error) {
	if len(s.Sheets) == 0 {
		return openCSV(ctx, bytes.NewReader(s.Text), int64(len(s.Text)), with)
	}
	rows := func(sheet int) rowSource { return rowsOf(s.Sheets[sheet].Rows) }
	return openSheets(s.SheetNames(), rows, rows, with)
}

// SheetNames returns the names of a workbook's sheets.
func (s *Sample) SheetNames() (names []string) {
	for _, sheet := range s.Sheets {
		names = append(names, sheet.Name)
	}
	return names
}

func rowsOf(rows []sampleRow) rowSource {
	return func(visit rowVisitor) error {
		for _, row := range rows {
			err := visit(row.Number, row.Cells, "")
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// firstRows copies the first rows of a table that are not empty, as long as their cells have about the given number of bytes.
func firstRows(rows rowSource, room int) (first []sampleRow, _ error) {
	const cellBytes = 16
	err := rows(func(number int, cells []table.Value, _ string) error {
		if isEmpty(cells) {
			return nil
		}
		for _, cell := range cells {
			room -= cellBytes + len(cell.Text) + len(cell.Name)
		}
		if room < 0 || len(first) == sampleRows {
			return errSampleIsFull
		}
		first = append(first, sampleRow{number, slices.Clone(cells)})
		return nil
	})
	if err == errSampleIsFull {
		err = nil
	}
	return first, err
}

// takeText reads the whole file, because the first letter that needs an encoding can be far from its beginning.
func (s *Sample) takeText(ctx context.Context, file io.ReaderAt, size int64) error {
	stream, err := textfile.NewStream(io.NewSectionReader(file, 0, size), "")
	if err != nil {
		return err
	}
	beginning, err := stream.Next()
	for err == nil {
		_, err = stream.Next()
		err = cmp.Or(ctx.Err(), err)
	}
	_, isForeign := errors.AsType[*textfile.Error](err)
	if !isForeign && err != io.EOF {
		return refuseText(err)
	}
	if isForeign {
		raw, err := io.ReadAll(io.NewSectionReader(file, 0, min(size, sampleTextBytes+1)))
		if err != nil {
			return err
		}
		beginning = string(raw)
		s.Foreign = firstForeignCell(io.NewSectionReader(file, 0, size), size > sampleTextBytes)
	}
	s.Text = []byte(firstLines(beginning))
	return nil
}

// firstLines returns the whole lines of a text that fit into a sample.
func firstLines(text string) string {
	if len(text) > sampleTextBytes {
		text = text[:strings.LastIndexAny(text[:sampleTextBytes], "\r\n")+1]
	}
	lines := strings.SplitAfterN(text, "\n", sampleRows+1)
	return strings.Join(lines[:min(len(lines), sampleRows)], "")
}

// firstForeignCell returns the text between two delimiters that has the first byte which is not UTF-8. If the sender may have cut
// the file within a letter, it ignores the last cell.
func firstForeignCell(file io.Reader, mayBeCut bool) (cell []byte) {
	const most = 200
	in := bufio.NewReader(file)
	for {
		b, err := in.ReadByte()
		isEnd := err != nil || strings.IndexByte(tabletext.Delimiters+"\"\r\n", b) >= 0 || len(cell) >= most && b < utf8.RuneSelf
		switch {
		case err != nil && mayBeCut:
			return nil
		case !isEnd && len(cell) < sampleTextBytes:
			cell = append(cell, b)
		case !utf8.Valid(cell) || err != nil:
			return cell
		default:
			cell = cell[:0]
		}
	}
}

func (s *Sample) takeWorkbook(ctx context.Context, file io.ReaderAt, size int64) error {
	book, err := table.OpenWorkbook(ctx, file, size)
	if err != nil {
		return refuseWorkbook(ctx, err)
	}
	names := book.Sheets()
	for i, name := range names {
		rows, err := firstRows(sheetRows(ctx, book, i), sampleCellBytes/len(names))
		if err != nil {
			return err
		}
		s.Sheets = append(s.Sheets, sampleSheet{name, rows})
	}
	return nil
}

// takeParquet reads one column after the other, so that one of a type that cannot be imported stays empty.
func (s *Sample) takeParquet(ctx context.Context, file io.ReaderAt, size int64) error {
	in, err := readingfile.OpenTable(file, size)
	if err != nil {
		return refuseParquet(err)
	}
	names := in.Names()
	if len(names) > maxColumns {
		return refuse("The table has more than the limit of %d columns.", maxColumns)
	}
	rows := make([]sampleRow, 1+min(max(in.Rows(), 0), sampleRows))
	for number := range rows {
		rows[number] = sampleRow{number, make([]table.Value, len(names))}
	}
	for column, name := range names {
		rows[0].Cells[column].Text = name
		in, err = readingfile.OpenTable(file, size)
		if err != nil || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), refuseParquet(err))
		}
		copyColumn(in, column, rows[1:])
	}
	rows, err = firstRows(rowsOf(rows), sampleCellBytes)
	s.Sheets = []sampleSheet{{Rows: rows}}
	return err
}

// copyColumn stops at an error, which the import reports if it needs that column.
func copyColumn(in *readingfile.Table, column int, rows []sampleRow) {
	if in.Select(column) != nil {
		return
	}
	for _, row := range rows {
		cells, err := in.Read()
		if err != nil {
			return
		}
		row.Cells[column] = cells[column]
	}
}
