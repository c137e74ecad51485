package source

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/table"
)

// maxNumber is the length that the text of a number can have. It admits the largest float without an exponent.
const maxNumber = 500

// spelling is the result of reading a text with one decimal mark.
type spelling struct {
	json      string // empty if the text is no number with this mark
	isGrouped bool   // the other mark separates thousands
}

// spell reads a number with the given decimal mark. Thousands can be separated by the other mark, blanks or apostrophes.
// The minus sign can follow the number, as in the lists of accounting systems.
func spell(text string, mark byte) (s spelling) {
	if len(text) > maxNumber {
		return s
	}
	original := text
	text, isNegative := cutSign(text)
	whole := text[:countDigits(text)]
	rest := text[len(whole):]
	canGroup := len(whole) > 0 && len(whole) <= 3 && whole[0] != '0'
	for separator := groupSeparator(rest, mark); canGroup && separator != ""; {
		after, isSeparated := strings.CutPrefix(rest, separator)
		if !isSeparated || countDigits(after) != 3 {
			break
		}
		whole += after[:3]
		rest = after[3:]
		s.isGrouped = separator == "." || separator == ","
	}
	fraction := ""
	if rest != "" && rest[0] == mark {
		fraction = rest[1 : 1+countDigits(rest[1:])]
		rest = rest[1+len(fraction):]
	}
	if whole == "" && fraction == "" || rest != "" && (s.isGrouped || !isExponent(rest)) {
		return spelling{}
	}
	whole = strings.TrimLeft(whole, "0")
	if whole == "" {
		whole = "0"
	}
	s.json = joinNumber(original, isNegative, whole, fraction, rest)
	return s
}

// joinNumber returns a JSON number. That is usually the original text, which needs no allocation.
func joinNumber(original string, isNegative bool, whole, fraction, exponent string) string {
	text := make([]byte, 0, 64)
	if isNegative {
		text = append(text, '-')
	}
	text = append(text, whole...)
	if fraction != "" {
		text = append(append(text, '.'), fraction...)
	}
	text = append(text, exponent...)
	if string(text) == original {
		return original
	}
	return string(text)
}

func cutSign(text string) (rest string, isNegative bool) {
	for _, minus := range [...]string{"-", "−"} {
		if strings.HasPrefix(text, minus) {
			return text[len(minus):], true
		}
	}
	if strings.HasPrefix(text, "+") {
		return text[1:], false
	}
	return strings.CutSuffix(text, "-")
}

// groupSeparator returns the separator of thousands at the beginning of a text, or "".
func groupSeparator(text string, mark byte) string {
	r, size := utf8.DecodeRuneInString(text)
	if r == rune(mark) || size == 0 || !strings.ContainsRune(".,' ’\u00a0\u2009\u202f", r) {
		return ""
	}
	return text[:size]
}

func isExponent(text string) bool {
	digits := text[1:]
	if digits != "" && (digits[0] == '+' || digits[0] == '-') {
		digits = digits[1:]
	}
	return (text[0] == 'e' || text[0] == 'E') && digits != "" && countDigits(digits) == len(digits)
}

// countDigits returns the number of digits at the beginning of a text.
func countDigits(text string) (n int) {
	for n < len(text) && text[n] >= '0' && text[n] <= '9' {
		n++
	}
	return n
}

// markEvidence has the first row that can be read only with a certain decimal mark, or 0.
type markEvidence struct {
	row       int
	isGrouped bool // such a row separates thousands with the other mark
}

func (e *markEvidence) note(row int, own, other spelling) {
	if own.json == "" || other.json != "" {
		return
	}
	if e.row == 0 {
		e.row = row
	}
	e.isGrouped = e.isGrouped || own.isGrouped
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
		return n, cause
	}
	n, err := series.ParseNumber(text)
	if err != nil {
		return n, fmt.Sprintf("the number %s is too large", quote(cell.Text))
	}
	return n, ""
}

// isPlainNumber is a fast path for the usual numbers, which are JSON numbers and have only one meaning.
func (r *Reader) isPlainNumber(text string) bool {
	text = strings.TrimPrefix(text, "-")
	whole := countDigits(text)
	if whole == 0 || whole > 1 && text[0] == '0' {
		return false
	}
	if whole == len(text) {
		return true
	}
	decimals := len(text) - whole - 1
	if text[whole] != '.' || decimals == 0 || countDigits(text[whole+1:]) != decimals || r.layout.DecimalMark == "comma" {
		return false
	}
	return decimals != 3 || whole > 3 || r.isOwnCSV // an export always has decimal points
}

// withoutUnit removes the unit from a text such as "12,5 m³", if it is the expected one.
func withoutUnit(text, unit string) string {
	written := strings.TrimLeftFunc(text, func(r rune) bool {
		return r >= '+' && r <= '9' && r != '/' || strings.ContainsRune("'’− \u00a0\u2009\u202f", r)
	})
	if written == "" || written == text || unit == "" || !series.IsSameUnit(written, unit) {
		return text
	}
	return provision.TrimPadding(text[:len(text)-len(written)])
}

// spellNumber converts a text into a JSON number.
func (r *Reader) spellNumber(text string) (json, cause string) {
	if strings.Contains(text, "E+") && roundedNumber.MatchString(text) {
		return "", fmt.Sprintf("%s looks like a number that a spreadsheet has rounded: save the file with all digits", quote(text))
	}
	mark := r.layout.DecimalMark
	var point, comma spelling
	if mark != "comma" {
		point = spell(text, '.')
	}
	if mark != "point" {
		comma = spell(text, ',')
	}
	switch {
	case point.json == "" && comma.json == "" && mark != "":
		return "", fmt.Sprintf("%s is not a number with a decimal %s", quote(text), mark)
	case point.json == "" && comma.json == "":
		return "", fmt.Sprintf("%s is not a number", quote(text))
	case comma.json == "" || comma.json == point.json:
		return point.json, ""
	case point.json == "":
		return comma.json, ""
	}
	return r.chooseSpelling(text, point, comma)
}

// chooseSpelling decides about a number such as 1,234 by the other numbers of the file. A mark counts as a separator of
// thousands only if another number uses it as one, because 1,234 among numbers such as 12.5 may have been typed by hand.
func (r *Reader) chooseSpelling(text string, point, comma spelling) (json, cause string) {
	e := r.evidence()
	isPoint := e.comma.row == 0 && (e.point.row > 0 || r.description.Delimiter == "comma")
	isComma := e.point.row == 0 && e.comma.row > 0
	switch {
	case isPoint && (!point.isGrouped || e.point.isGrouped):
		r.conclusions.mark = conclusion{"point", e.point.row}
		return point.json, ""
	case isComma && (!comma.isGrouped || e.comma.isGrouped):
		r.conclusions.mark = conclusion{"comma", e.comma.row}
		return comma.json, ""
	}
	return "", fmt.Sprintf("%s is %s with a decimal point, and %s with a decimal comma: specify the option decimalMark",
		quote(text), point.json, strings.Replace(comma.json, ".", ",", 1))
}
