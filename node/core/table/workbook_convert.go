package table

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/provision"
)

const (
	// lastHeaderRow is the last row in which provision.Reader looks for the header.
	lastHeaderRow = 21
	endpointField = "endpointId"
)

// IsWorkbook reports whether a file that begins with head needs [ConvertWorkbook]. The argument must be the whole file,
// or at least as long as provision.SheetMark.
func IsWorkbook(head []byte) bool {
	return bytes.HasPrefix(head, []byte(compoundMark)) ||
		bytes.HasPrefix(head, []byte(zipMark)) && !bytes.HasPrefix(head, []byte(provision.SheetMark))
}

// WorkbookOptions control a conversion.
type WorkbookOptions struct {
	// MaxSize limits the result, in bytes.
	MaxSize int
	// ToDelete says that the listed devices will be deleted. Hidden rows and a second sheet of devices are then errors
	// instead of warnings, because the user may have meant other devices.
	ToDelete bool
}

// ConvertWorkbook returns the sheet file for the first visible sheet that has a column of endpoint names. Unless ctx has ended,
// an error is a sentence for the user, without a capital letter and a full stop. It never quotes a cell.
func ConvertWorkbook(ctx context.Context, file []byte, o WorkbookOptions) ([]byte, error) {
	b, err := openBook(ctx, bytes.NewReader(file), int64(len(file)), maxUnpacked)
	if err != nil {
		return nil, err
	}
	lists, err := b.findLists()
	if err != nil {
		return nil, err
	}
	if len(lists) == 0 {
		return nil, fmt.Errorf("the header has no column endpoint id: no visible sheet of the workbook has this "+
			"column in its first %d rows", lastHeaderRow)
	}
	if len(lists) > 1 && o.ToDelete {
		return nil, fmt.Errorf("the sheets %.31q and %.31q both list devices: keep only the sheet with the devices to delete",
			lists[0].name, lists[1].name)
	}
	c := converter{book: b, list: lists[0], maxSize: o.MaxSize}
	rows := rowReader{book: b, visitRow: c.addRow, visitMerged: c.noteMerged}
	if err := b.walk(c.list.part, maxUnpacked, rows.add); err != nil {
		return nil, err
	}
	if c.hiddenRow > 0 && o.ToDelete {
		return nil, fmt.Errorf("row %d is hidden or filtered out: show all rows, and keep only the devices to delete", c.hiddenRow)
	}
	firstLine := strings.Join(append([]string{provision.SheetMark}, c.warnings(lists[1:])...), "\t") + "\n"
	c.text = slices.Insert(c.text, 0, []byte(firstLine)...)
	return c.text, c.checkSize()
}

// list is a sheet that lists devices.
type list struct {
	sheet
	headerRow int
	roles     map[int]role // by column, without the ignored columns
}

// findLists reads the first rows of each visible sheet, and returns the sheets that have a header.
func (b *book) findLists() (lists []list, _ error) {
	errEnough := errors.New("no header can follow")
	for _, s := range b.sheets {
		if s.isHidden {
			continue
		}
		l := list{sheet: s}
		rows := rowReader{book: b, visitMerged: func(_, _, _ int) {}, visitRow: func(r *row) error {
			if r.number > lastHeaderRow {
				return errEnough
			}
			if roles := rolesOfHeader(r); len(roles) > len(l.roles) {
				l.headerRow = r.number
				l.roles = roles
			}
			return nil
		}}
		if err := b.walk(s.part, maxUnpacked, rows.add); err != nil && err != errEnough {
			return nil, err
		}
		if l.headerRow > 0 {
			lists = append(lists, l)
		}
	}
	return lists, nil
}

// rolesOfHeader returns the roles of the columns that a row names, or nil if it names no column of endpoint names.
func rolesOfHeader(r *row) map[int]role {
	roles := map[int]role{}
	hasEndpoint := false
	for _, c := range r.cells[:min(len(r.cells), provision.MaxColumns)] {
		if f, found := provision.FieldOfColumn(c.value); found {
			roles[c.column] = roleOf(f)
			hasEndpoint = hasEndpoint || f.Name == endpointField
		}
	}
	if !hasEndpoint {
		return nil
	}
	return roles
}

// converter writes the rows of a list as the lines of a sheet file.
type converter struct {
	*book
	list    list
	maxSize int
	text    []byte
	lines   int

	hiddenRow, mergedRow, roundedRow int // the first row that needs each warning, or 0
}

var lineBreaks = strings.NewReplacer("\r\n", lineBreak, "\r", lineBreak, "\n", lineBreak)

const lineBreak = string(provision.SheetLineBreak)

func (c *converter) addRow(r *row) error {
	if r.number < c.list.headerRow {
		return nil
	}
	for ; c.lines < r.number-1; c.lines++ {
		c.text = append(c.text, '\n')
	}
	if r.isHidden && r.number > c.list.headerRow {
		c.hiddenRow = cmp.Or(c.hiddenRow, r.number)
	}
	column := 1
	for i := range r.cells {
		for ; column < r.cells[i].column; column++ {
			c.text = append(c.text, ',')
		}
		c.addCell(&r.cells[i], r.number)
	}
	c.text = append(c.text, '\n')
	c.lines = r.number
	return c.checkSize()
}

func (c *converter) addCell(stored *cell, row int) {
	role := ignored
	if row > c.list.headerRow {
		role = c.list.roles[stored.column]
	}
	text, fault := c.textOf(stored, role)
	if stored.isNumber() && role != ignored && looksRounded(text) {
		c.roundedRow = cmp.Or(c.roundedRow, row)
	}
	if strings.ContainsAny(text, "\r\n") {
		text = lineBreaks.Replace(text)
	}
	switch {
	case fault != 0 && row == c.list.headerRow: // the column has no name
	case fault != 0:
		c.text = append(c.text, provision.SheetFaultMark, byte(fault))
	case strings.ContainsAny(text, `,"`):
		c.text = append(c.text, `"`+strings.ReplaceAll(text, `"`, `""`)+`"`...)
	default:
		c.text = append(c.text, text...)
	}
}

func (c *converter) checkSize() error {
	if len(c.text) > c.maxSize {
		return tooLarge("bytes as CSV", c.maxSize, splitFile)
	}
	return nil
}

func (c *converter) noteMerged(column, firstRow, lastRow int) {
	if firstRow > c.list.headerRow && lastRow > firstRow && c.list.roles[column] != ignored {
		c.mergedRow = cmp.Or(c.mergedRow, firstRow)
	}
}

// warnings describes where the import may differ from what the user sees in the workbook.
func (c *converter) warnings(unread []list) (warnings []string) {
	if len(unread) > 0 {
		others := fmt.Sprintf("%.31q", unread[0].name)
		if len(unread) > 1 {
			others += fmt.Sprintf(" and %d more", len(unread)-1)
		}
		warnings = append(warnings, fmt.Sprintf("only the sheet %.31q is imported, and not the sheet %s", c.list.name, others))
	}
	warn := func(format string, row int) {
		if row > 0 {
			warnings = append(warnings, fmt.Sprintf(format, row))
		}
	}
	warn("hidden and filtered rows, such as row %d, are imported too", c.hiddenRow)
	warn("the value of merged cells, as in row %d, applies only to the first of their rows", c.mergedRow)
	warn("a long number in row %d ends with many zeros: check that a spreadsheet has not rounded it", c.roundedRow)
	return warnings
}
