package table

import (
	"encoding/xml"
	"strconv"
	"strings"
)

// The size of a worksheet.
const (
	maxRows    = 1 << 20
	maxColumns = 1 << 14
)

// row is a row of a worksheet, without its empty cells.
type row struct {
	number   int // from 1
	isHidden bool
	cells    []cell
	size     int // bytes of all values
}

// cell is a cell as the workbook stores it.
type cell struct {
	column    int    // from 1
	kind      string // the attribute t, such as "s" for a shared string; "" or "n" for a number
	value     string
	inline    *string // the text of the element is, if the cell has one
	style     int
	isFormula bool
	hasResult bool // the cell has an element v, even if that is empty
}

// rowReader assembles the rows of a worksheet from its XML tokens.
type rowReader struct {
	*book
	visitRow    func(*row) error // is called for each row that has a value, in order; it must not keep the row
	visitMerged func(firstColumn, firstRow, lastRow int)

	columnStyles []int // by column; see inheritsStyles

	inData bool
	row    row
	cell   cell
	text   textCollector
}

func (r *rowReader) add(t xml.Token) (err error) {
	switch t := t.(type) {
	case xml.StartElement:
		err = r.startElement(t)
	case xml.EndElement:
		err = r.endElement(t.Name.Local)
	}
	if err != nil || !r.inData {
		return err
	}
	return r.text.add(t)
}

func (r *rowReader) startElement(e xml.StartElement) error {
	switch name := e.Name.Local; {
	case name == "sheetData":
		r.inData = true
	case name == "mergeCell":
		from, to, _ := strings.Cut(attribute(e, "ref"), ":")
		column, firstRow := parseReference(from)
		_, lastRow := parseReference(to)
		r.visitMerged(column, firstRow, lastRow)
	case name == "col" && r.inheritsStyles:
		r.addColumnStyle(e)
	case !r.inData:
	case name == "row":
		return r.startRow(e)
	case name == "c":
		return r.startCell(e)
	case name == "f":
		r.cell.isFormula = true
	case name == "v":
		r.cell.hasResult = true
	}
	return nil
}

// addColumnStyle records the style of a range of columns. The ranges are in ascending order.
func (r *rowReader) addColumnStyle(e xml.StartElement) {
	number := func(name string) int { n, _ := strconv.Atoi(attribute(e, name)); return n } // an invalid range is empty
	first := number("min")
	last := min(number("max"), maxColumns)
	style := number("style")
	for column := len(r.columnStyles); column <= last; column++ {
		r.columnStyles = append(r.columnStyles, 0)
		if column >= first {
			r.columnStyles[column] = style
		}
	}
}

func (r *rowReader) startRow(e xml.StartElement) error {
	number := r.row.number + 1
	if reference := attribute(e, "r"); reference != "" {
		_, number = parseReference(reference)
	}
	if number <= r.row.number || number > maxRows {
		return errDamaged
	}
	clear(r.row.cells)
	r.row = row{number: number, isHidden: isTrue(attribute(e, "hidden")), cells: r.row.cells[:0]}
	r.cell = cell{}
	return nil
}

func (r *rowReader) startCell(e xml.StartElement) error {
	column := r.cell.column + 1
	if reference := attribute(e, "r"); reference != "" {
		column, _ = parseReference(reference)
	}
	if column <= r.cell.column || column > maxColumns {
		return errDamaged
	}
	r.cell = cell{column: column, kind: attribute(e, "t")}
	if style := attribute(e, "s"); style != "" {
		r.cell.style, _ = strconv.Atoi(style) // an invalid style is the default style
	} else if column < len(r.columnStyles) {
		r.cell.style = r.columnStyles[column]
	}
	return nil
}

func (r *rowReader) endElement(name string) error {
	switch {
	case name == "sheetData" || !r.inData:
		r.inData = false
	case name == "v":
		r.cell.value = r.text.flush()
	case name == "is":
		r.cell.inline = new(r.text.flush())
	case name == "c":
		return r.endCell()
	case name == "row" && len(r.row.cells) > 0:
		return r.visitRow(&r.row)
	}
	return nil
}

func (r *rowReader) endCell() (err error) {
	c := r.cell
	c.value += r.text.flush()
	if c.inline != nil && (c.kind == "inlineStr" || c.value == "") { // an edited cell can have both elements
		c.value = *c.inline
	}
	c.inline = nil
	if c.kind == "s" && c.value != "" {
		c.value, err = r.sharedString(c.value)
	}
	r.row.size += len(c.value) + len(c.kind)
	if r.row.size > maxText {
		return tooLarge("unpacked bytes in one row", maxText, shortenText)
	}
	if len(r.row.cells) == maxColumns {
		return errDamaged
	}
	c.value = strings.TrimSpace(c.value)
	if c.value != "" || c.isFormula {
		r.row.cells = append(r.row.cells, c)
	}
	return err
}

// parseReference parses the name of a cell, such as AB12. A missing or invalid part is 0 or out of range.
func parseReference(name string) (column, row int) {
	for ; name != "" && 'A' <= name[0] && name[0] <= 'Z' && column <= maxColumns; name = name[1:] {
		column = column*26 + int(name[0]-'A') + 1
	}
	row, _ = strconv.Atoi(name)
	return column, row
}
