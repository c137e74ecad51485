package source

import (
	"fmt"
	"regexp"
	"strings"

	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/table"
)

// markEvidence has the first row that can be read only with a certain decimal mark, or 0.
type markEvidence struct {
	row       int
	isGrouped bool // such a row separates thousands with the other mark
}

func (e *markEvidence) note(row int, own, other tabletext.Spelling) {
	if own.JSON == "" || other.JSON != "" {
		return
	}
	if e.row == 0 {
		e.row = row
	}
	e.isGrouped = e.isGrouped || own.IsGrouped
}

// roundedNumber matches what Excel saves for a number of twelve or more digits in a narrow column.
var roundedNumber = regexp.MustCompile(`^-?[0-9][.,][0-9]{1,5}E\+(1[1-9])$`)

// readNumber returns the value of a cell that is not empty, or the cause why it has none.
func (r *Reader) readNumber(cell *table.Value, unit string) (n series.Number, cause string) {
	text := cell.Text
	switch {
	case cell.Kind == table.NoValue:
		return n, "the cell " + cell.Fault.Reason()
	case cell.Kind == table.TimeValue:
		return n, "the cell " + provision.CellDate.Reason()
	case cell.Kind == table.PercentValue:
		return n, fmt.Sprintf("the cell holds %s, but shows it as a percentage, which is a hundred times as much: format the column as numbers", text)
	case cell.Fault == provision.CellTooManyDigits && !r.layout.isExport:
		return n, "the cell " + cell.Fault.Reason()
	case cell.Kind == table.TextValue && !r.isPlainNumber(text):
		text, cause = r.spellNumber(withoutUnit(text, unit))
	}
	if cause != "" {
		return n, cause + adviceOnUnit(cell, unit)
	}
	n, err := series.ParseNumber(text)
	if err != nil {
		return n, fmt.Sprintf("the number %s is too large", quote(cell.Text))
	}
	return n, ""
}

// adviceOnUnit returns the remedy for a cell such as "12,5 l" in a series without a unit, and "" for other cells.
func adviceOnUnit(cell *table.Value, unit string) string {
	_, written := tabletext.CutUnit(cell.Text)
	if unit != "" || written == "" || !isNumber(cell) {
		return ""
	}
	return fmt.Sprintf(": if %s is its unit, specify that with the option unit", quote(written))
}

// isPlainNumber is a fast path for the usual numbers, which are JSON numbers and have only one meaning.
func (r *Reader) isPlainNumber(text string) bool {
	text = strings.TrimPrefix(text, "-")
	whole := tabletext.CountDigits(text)
	if whole == 0 || whole > 1 && text[0] == '0' {
		return false
	}
	if whole == len(text) {
		return true
	}
	decimals := len(text) - whole - 1
	if text[whole] != '.' || decimals == 0 || tabletext.CountDigits(text[whole+1:]) != decimals || r.layout.DecimalMark == "comma" {
		return false
	}
	return decimals != 3 || whole > 3 || r.isOwnCSV // an export always has decimal points
}

// withoutUnit removes the unit from a text such as "12,5 m³", if it is the expected one.
func withoutUnit(text, unit string) string {
	number, written := tabletext.CutUnit(text)
	if unit == "" || !series.IsSameUnit(written, unit) {
		return text
	}
	return number
}

// spellNumber converts a text into a JSON number.
func (r *Reader) spellNumber(text string) (json, cause string) {
	if strings.Contains(text, "E+") && roundedNumber.MatchString(text) {
		return "", fmt.Sprintf("%s looks like a number that a spreadsheet has rounded: save the file with all digits", quote(text))
	}
	mark := r.layout.DecimalMark
	var point, comma tabletext.Spelling
	if mark != "comma" {
		point = tabletext.Spell(text, '.')
	}
	if mark != "point" {
		comma = tabletext.Spell(text, ',')
	}
	switch {
	case point.JSON == "" && comma.JSON == "" && mark != "":
		return "", fmt.Sprintf("%s is not a number with a decimal %s", quote(text), mark)
	case point.JSON == "" && comma.JSON == "":
		return "", fmt.Sprintf("%s is not a number", quote(text))
	case comma.JSON == "" || comma.JSON == point.JSON:
		return point.JSON, ""
	case point.JSON == "":
		return comma.JSON, ""
	}
	return r.chooseSpelling(text, point, comma)
}

// chooseSpelling decides about a number such as 1,234 by the other numbers of the file. A mark counts as a separator of
// thousands only if another number uses it as one, because 1,234 among numbers such as 12.5 may have been typed by hand.
func (r *Reader) chooseSpelling(text string, point, comma tabletext.Spelling) (json, cause string) {
	e := r.evidence()
	isPoint := e.comma.row == 0 && (e.point.row > 0 || r.description.Delimiter == "comma" && !e.hasOtherCommas)
	isComma := e.point.row == 0 && e.comma.row > 0
	switch {
	case isPoint && (!point.IsGrouped || e.point.isGrouped):
		r.conclusions.mark = conclusion{"point", e.point.row}
		return point.JSON, ""
	case isComma && (!comma.IsGrouped || e.comma.isGrouped):
		r.conclusions.mark = conclusion{"comma", e.comma.row}
		return comma.JSON, ""
	}
	return "", fmt.Sprintf("%s is %s with a decimal point, and %s with a decimal comma: specify the option decimalMark",
		quote(text), point.JSON, strings.Replace(comma.JSON, ".", ",", 1))
}
