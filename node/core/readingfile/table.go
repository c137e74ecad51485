package readingfile

import (
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go/format"

	"dormouse/codec/series"
	"dormouse/node/core/table"
)

// Table reads any Parquet file as rows of cells, like a sheet of a workbook. It decodes only the columns that are selected,
// so the others can have any type.
type Table struct {
	footer *footer
	pages  *pageFile
	rows   int64

	names    []string
	indexes  []int // of each column in the footer's schema
	selected []tableColumn
	cells    []table.Value

	groups []rowGroup // those that have not been begun
	left   int64      // the rows that remain in the current group
}

type tableColumn struct {
	*column[rawCell]
	cellType
	position int
}

// OpenTable reads the footer of a file of the given size. The errors of a Table that are the file's fault wrap ErrFormat or
// ErrTooLarge. A Table does not have to be closed.
func OpenTable(file io.ReaderAt, size int64) (_ *Table, err error) {
	defer catchDamage(&err)
	f, err := readFooter(file, size)
	if err != nil {
		return nil, err
	}
	t := &Table{footer: f, groups: f.Groups, pages: newPageFile(file, size)}
	for i := range f.Schema {
		if f.Schema[i].Name != "" || !isNested(&f.Schema[i]) {
			t.names = append(t.names, f.Schema[i].Name)
			t.indexes = append(t.indexes, i)
		}
	}
	t.rows, err = f.countRows(size)
	return t, err
}

// Names returns the names of the columns, in their order.
func (t *Table) Names() []string { return t.names }

// Rows returns the number of rows in the file.
func (t *Table) Rows() int64 { return t.rows }

// HasTextsOrClocks reports whether a column, which is an index into Names, holds texts or times of day.
func (t *Table) HasTextsOrClocks(position int) bool {
	element := &t.footer.Schema[t.indexes[position]]
	switch logicalTypeOf(element).(type) {
	case *format.StringType, *format.TimeType:
		return !isNested(element)
	}
	return false
}

// Select makes Read fill the cells of a column, which is an index into Names. Call it before the first Read, and at most
// once for each column.
func (t *Table) Select(position int) error {
	index := t.indexes[position]
	kind := cellTypeOf(&t.footer.Schema[index], t.hasInt96InUTC())
	c, err := newColumn(t.footer, t.pages, index, kind.decode)
	t.selected = append(t.selected, tableColumn{c, kind, position})
	return err
}

// hasInt96InUTC reports whether the timestamps of the type INT96, which does not say so itself, are in UTC. Spark always
// writes them in UTC, and so does any program that has read them from an export.
func (t *Table) hasInt96InUTC() bool {
	isOfSpark := func(note footerNote) bool { return strings.HasPrefix(note.Key, "org.apache.spark.") }
	return slices.ContainsFunc(t.footer.Notes, isOfSpark) || slices.Contains(t.names, ColumnSeries)
}

// Read returns the next row, with one cell for each column, and io.EOF after the last one. A null is an empty cell. The
// slice is reused, but its strings stay valid. Any error is final.
func (t *Table) Read() ([]table.Value, error) {
	for t.left == 0 {
		err := t.beginGroup()
		if err != nil {
			return nil, err
		}
	}
	t.left--
	for i := range t.selected {
		c := &t.selected[i]
		var raw rawCell
		isNull, err := c.next(&raw)
		switch {
		case err != nil:
			return nil, err
		case isNull:
			t.cells[c.position] = table.Value{}
		case c.valueOf == nil:
			return nil, unreadable("the column %.40q has the type %s; convert it to text, numbers or timestamps",
				t.names[c.position], typeName(&t.footer.Schema[t.indexes[c.position]]))
		default:
			t.cells[c.position] = c.valueOf(raw)
		}
	}
	return t.cells, nil
}

func (t *Table) beginGroup() error {
	if len(t.groups) == 0 {
		return io.EOF
	}
	if t.cells == nil {
		t.cells = make([]table.Value, len(t.names))
	}
	t.left = t.groups[0].Rows
	t.groups = t.groups[1:]
	for _, c := range t.selected {
		err := c.beginGroup()
		if err != nil {
			return err
		}
	}
	return nil
}

func typeName(element *format.SchemaElement) string {
	if element.LogicalType.Value != nil {
		return element.LogicalType.String()
	}
	return element.Type.V.String()
}

// ExactText returns the number that a row of an export stands for, given its cells of ColumnValue and ColumnExactValue.
func ExactText(value, exact string) string {
	n, err := series.ParseNumber(value)
	if err != nil {
		return value
	}
	return exactNumber(n, exact).String()
}
