package tabletext

import (
	"strings"
	"unicode/utf8"
)

// maxNumber is the length that the text of a number can have. It admits the largest float without an exponent.
const maxNumber = 500

// Spelling is the result of reading a text with one decimal mark.
type Spelling struct {
	JSON      string // the number in JSON; empty if the text is no number with this mark
	IsGrouped bool   // the other mark separates thousands
}

// Spell reads a number with the given decimal mark. Thousands can be separated by the other mark, blanks or apostrophes.
// The minus sign can follow the number, as in the lists of accounting systems.
func Spell(text string, mark byte) (s Spelling) {
	if len(text) > maxNumber {
		return s
	}
	original := text
	text, isNegative := cutSign(text)
	whole := text[:CountDigits(text)]
	rest := text[len(whole):]
	canGroup := len(whole) > 0 && len(whole) <= 3 && whole[0] != '0'
	for separator := groupSeparator(rest, mark); canGroup && separator != ""; {
		after, isSeparated := strings.CutPrefix(rest, separator)
		if !isSeparated || CountDigits(after) != 3 {
			break
		}
		whole += after[:3]
		rest = after[3:]
		s.IsGrouped = separator == "." || separator == ","
	}
	fraction := ""
	if rest != "" && rest[0] == mark {
		fraction = rest[1 : 1+CountDigits(rest[1:])]
		rest = rest[1+len(fraction):]
	}
	if whole == "" && fraction == "" || rest != "" && (s.IsGrouped || !isExponent(rest)) {
		return Spelling{}
	}
	whole = strings.TrimLeft(whole, "0")
	if whole == "" {
		whole = "0"
	}
	s.JSON = joinNumber(original, isNegative, whole, fraction, rest)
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
	if strings.HasSuffix(text, ",-") || strings.HasSuffix(text, ".-") { // the dash stands for the decimals, as in a price
		return text, false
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
	return (text[0] == 'e' || text[0] == 'E') && digits != "" && CountDigits(digits) == len(digits)
}

// CountDigits returns the number of digits at the beginning of a text.
func CountDigits(text string) (n int) {
	for n < len(text) && text[n] >= '0' && text[n] <= '9' {
		n++
	}
	return n
}

// CutUnit splits a text such as "12,5 m³" into the number and the unit. The unit is empty if the text is not of that form.
func CutUnit(text string) (number, unit string) {
	unit = strings.TrimLeftFunc(text, func(r rune) bool {
		return r >= '+' && r <= '9' && r != '/' || strings.ContainsRune("'’− \u00a0\u2009\u202f", r)
	})
	if unit == "" || unit == text || isExponent(unit) {
		return text, ""
	}
	return TrimPadding(text[:len(text)-len(unit)]), unit
}
