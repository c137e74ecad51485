package provision

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"dormouse/internal/domain/tabletext"
)

// A sheet file is the CSV file into which a worksheet is converted for an import (docs/formats/connector.md). After
// a first line with SheetMark and warnings, it has exactly one line for each row of the worksheet.
const (
	// SheetMark begins a sheet file. It begins like a workbook, so that earlier releases reject the file as one.
	SheetMark = "PK\x03\x04dormouse sheet"
	// SheetLineBreak stands for a line break inside a cell.
	SheetLineBreak = '\v'
	// SheetFaultMark begins a cell that has a CellFault in place of a value.
	SheetFaultMark = '\x1f'
)

// Limits on the warnings in the first line of a sheet file.
const (
	maxSheetWarnings = 8
	maxSheetWarning  = 400 // bytes
)

// A CellFault says why a cell of a worksheet has no value that can be imported.
type CellFault byte

// The faults of cells. Their values are stored in sheet files.
const (
	CellTooManyDigits CellFault = 'L'
	CellScientific    CellFault = 'S'
	CellNumericKey    CellFault = 'K'
	CellDate          CellFault = 'D'
	CellFormat        CellFault = 'N'
	CellNotCalculated CellFault = 'F'
	CellError         CellFault = 'E'
	CellUnreadable    CellFault = 'U'
	CellInexact       CellFault = 'X' // occurs only in Parquet files
)

func (f CellFault) reason() string {
	const remedy = ": format the column as text, and enter the values again"
	switch f {
	case CellTooManyDigits:
		return "is a number of more than 15 digits, which a spreadsheet has rounded" + remedy
	case CellScientific:
		return "looks like a number that a spreadsheet has rounded" + remedy
	case CellNumericKey:
		return "was saved as a number, so it may have lost leading zeros or other digits" + remedy
	case CellDate:
		return "was saved as a date or a time" + remedy
	case CellFormat:
		return "has a number format that the import cannot reproduce" + remedy
	case CellNotCalculated:
		return "is a formula without a saved result: recalculate the workbook in a spreadsheet program, and save it"
	case CellInexact:
		return "is a floating-point number, which may have lost digits of the name: write the column as text"
	case CellError:
		return "has an error, such as #N/A or #REF!, in place of a value: correct the formula"
	}
	return "has a value that cannot be read: enter the value again"
}

// FieldOfColumn returns the field that a cell of a header names. The field of an attribute or a coordinate has only a
// Column. The result found is false for a column that an import ignores.
func FieldOfColumn(name string) (f Field, found bool) {
	name = plainName(name)
	if i, found := columnNames[name]; found {
		return devices.columns[i].Field, true
	}
	return Field{Column: name}, isDetailColumn(name)
}

// readSheetMark recognizes a sheet file by its first bytes, and takes over its warnings. It returns the length of the
// line with the mark, or 0 for any other file.
func (r *Reader) readSheetMark(head string) int {
	if !strings.HasPrefix(head, SheetMark) {
		return 0
	}
	// This line is not a row.
	r.isSheet = true
	r.number = 0
	length := tabletext.LineLength(head)
	for warning := range strings.FieldsFuncSeq(head[len(SheetMark):length], unicode.IsControl) {
		if len(r.warnings) < maxSheetWarnings {
			r.warn(strings.Clone(strings.ToValidUTF8(warning[:min(len(warning), maxSheetWarning)], "")))
		}
	}
	return length
}

// restoreRow restores the line breaks in the current line of a sheet file. It also gives the line and the header the
// same number of cells, because a sheet file omits the empty cells at the end of a row.
func (r *Reader) restoreRow() {
	for i, cell := range r.cells {
		r.cells[i] = strings.ReplaceAll(cell, string(SheetLineBreak), "\n")
	}
	for len(r.cells) < len(r.header.fields) {
		r.cells = append(r.cells, "")
	}
	further := unnamed
	if r.names {
		further = -1
	}
	for len(r.header.fields) < min(len(r.cells), MaxColumns) {
		r.header.fields = append(r.header.fields, further)
	}
}

// rejectFaultyCells gives the line a fault for each CellFault in a column that is imported, and reports whether there
// is any.
func (r *Reader) rejectFaultyCells(line *Line) bool {
	if !slices.ContainsFunc(r.cells, func(cell string) bool { return r.faultOf(cell) != 0 }) {
		return false
	}
	valid := builder{rules: r.rules}
	for i, field := range r.header.fields {
		cell := r.cell(i)
		fault := Fault{Column: r.header.detailAt(i)}
		if field >= 0 {
			fault.Column = devices.columns[field].Column
			fault.Name = devices.columns[field].Name
		}
		switch {
		case fault.Column == "" || cell == "":
		case r.faultOf(r.cells[i]) != 0:
			fault.Reason = r.faultOf(r.cells[i]).reason()
			line.Faults = append(line.Faults, fault)
		case fault.Name == "endpointId":
			set(&valid, &devices.columns[field], &valid.device, "", cell)
		}
	}
	line.Device.Endpoint = valid.device.Endpoint
	return len(line.Faults) > 0
}

// errorValue matches what spreadsheets in various languages save in CSV for a failed formula, such as #N/A, #NV, #REF! or
// Err:502, and for a number that does not fit into its column.
var errorValue = regexp.MustCompile(`^(#(N/[ABDV]|NV|[¡¿]?\p{Lu}{3,}(/0)? ?[!?]|##+)|Err:5[0-9]{2})$`)

func isErrorValue(text string) bool {
	return (strings.HasPrefix(text, "#") || strings.HasPrefix(text, "Err:")) && errorValue.MatchString(text)
}

// faultOf returns the fault of a cell, or 0. A list of names stores nothing, so a text such as #N/A can be a name there.
// An export has such a text only in the form that Guard gives it.
func (r *Reader) faultOf(cell string) CellFault {
	switch {
	case cell == "":
		return 0
	case r.isSheet && cell[0] == SheetFaultMark:
		return CellFault(cell[len(cell)-1])
	case !r.names && isErrorValue(cell):
		return CellError
	}
	return 0
}
