package table

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// formatKind says what a number format makes of a number.
type formatKind uint8

const (
	digits      formatKind = iota // the number itself, possibly with leading zeros and fixed text
	scientific                    // such as 4.90E+14
	fullDate                      // a date with a day and a year
	partialDate                   // any other date, a time or a duration
	unsupported                   // such as a fraction, or a format with conditions
)

// numberFormat is what an import needs of the first section of a format code (ECMA-376, part 1, section 18.8.31).
// The zero value is the format General.
type numberFormat struct {
	kind      formatKind
	pattern   string // fixed text and placeholders, up to the last digit before the decimal point
	decimals  int    // the least number of decimals
	suffix    string
	isPercent bool

	beforeText, afterText string // what the last section adds to a cell that holds a text
}

// The placeholders in numberFormat.pattern.
const (
	digitOrZero    = '\x00'
	digitOrNothing = '\x01'
)

// maxFormatCode is the length of the longest format code that Excel accepts.
const maxFormatCode = 255

// builtInFormat returns a format code that has the same effect on an import as a built-in format
// (ECMA-376, part 1, section 18.8.30).
func builtInFormat(id int) string {
	switch id {
	case 2, 4, 39, 40:
		return "0.00"
	case 9:
		return "0%"
	case 10:
		return "0.00%"
	case 11, 48:
		return "0E+0"
	case 12, 13:
		return "?/?"
	case 14, 15, 22, 30, 31:
		return "yyyy-mm-dd"
	}
	if 16 <= id && id <= 36 || 45 <= id && id <= 47 || 50 <= id && id <= 58 || 71 <= id && id <= 81 {
		return "h:mm"
	}
	return ""
}

// formatToken matches one element of a format code.
var formatToken = regexp.MustCompile(`(?is)"[^"]*"|\[[^\]]*\]|[\\_*].|general|e[-+]|.`)

func parseFormat(code string) *numberFormat {
	if len(code) > maxFormatCode || strings.ContainsFunc(code, unicode.IsControl) {
		return &numberFormat{kind: unsupported}
	}
	tokens := formatToken.FindAllString(code, -1)
	before, after := aroundText(tokens)
	if end := slices.Index(tokens, ";"); end >= 0 {
		tokens = tokens[:end]
	}
	f := &numberFormat{kind: kindOfFormat(tokens), beforeText: before, afterText: after}
	inFraction := false
	for _, token := range tokens {
		isOptional := token == "#" || token == "?" || token == "@" || strings.EqualFold(token, "general")
		switch {
		case token == "." && inFraction && f.kind == digits: // such as 00.00.00
			f.kind = unsupported
		case token == ".":
			inFraction = true
		case token == "0" && inFraction:
			f.decimals++
		case token == "0":
			f.pattern = f.pattern + f.suffix + string(digitOrZero)
			f.suffix = ""
		case isOptional && !inFraction:
			f.pattern = f.pattern + f.suffix + string(digitOrNothing)
			f.suffix = ""
		case !isOptional:
			f.suffix += fixedText(token)
			f.isPercent = f.isPercent || token == "%"
		}
	}
	if f.kind == digits && f.pattern == "" && f.suffix != "" { // the format shows a text in place of the number
		f.kind = unsupported
	}
	if slices.Contains(tokens, "@") && before+after != "" { // it is unclear whether a number gets the fixed text too
		f.kind = unsupported
	}
	return f
}

// aroundText returns the fixed text before and after the placeholder @, within its section.
func aroundText(tokens []string) (before, after string) {
	at := slices.Index(tokens, "@")
	for i := at - 1; i >= 0 && tokens[i] != ";"; i-- {
		before = fixedText(tokens[i]) + before
	}
	for i := at + 1; at >= 0 && i < len(tokens) && tokens[i] != ";"; i++ {
		after += fixedText(tokens[i])
	}
	return before, after
}

func kindOfFormat(tokens []string) formatKind {
	has := func(prefixes ...string) bool {
		return slices.ContainsFunc(tokens, func(token string) bool {
			token = strings.ToLower(token)
			return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(token, p) })
		})
	}
	switch {
	case has("y") && has("d"):
		return fullDate
	case has("y", "m", "d", "h", "s", "[h", "[m]", "[mm", "[s"):
		return partialDate
	case has("e+", "e-"):
		return scientific
	case has("/", "[<", "[>", "[="), dividesByThousand(tokens):
		return unsupported
	}
	return digits
}

// dividesByThousand reports whether a comma ends a sequence of digits, as in 0.0,"k".
func dividesByThousand(tokens []string) bool {
	isDigit := func(i int) bool { return i < len(tokens) && strings.Contains("0#?", tokens[i]) }
	for i := 1; i < len(tokens); i++ {
		if tokens[i] == "," && isDigit(i-1) && !isDigit(i+1) {
			return true
		}
	}
	return false
}

// fixedText returns the text that an element of a format code adds to a number. Thousands separators, padding and
// colours add nothing.
func fixedText(token string) string {
	if currency, is := strings.CutPrefix(token, "[$"); is {
		return currency[:strings.IndexAny(currency, "-]")]
	}
	switch token[0] {
	case '"':
		return strings.Trim(token, `"`)
	case '\\':
		return token[1:]
	case ',', '_', '*', '[':
		return ""
	}
	return token
}

// apply adds the format's zeros and fixed text to a decimal number. It never rounds, and it adds no decimals to a
// whole number, which may be a serial number.
func (f *numberFormat) apply(number string) string {
	number, isNegative := strings.CutPrefix(number, "-")
	whole, fraction, _ := strings.Cut(number, ".")
	first := max(strings.IndexAny(f.pattern, string(digitOrZero)+string(digitOrNothing)), 0)
	var filled []byte // from right to left
	for i := len(f.pattern) - 1; i >= first; i-- {
		switch c := f.pattern[i]; {
		case c > digitOrNothing:
			filled = append(filled, c)
		case whole != "":
			filled = append(filled, whole[len(whole)-1])
			whole = whole[:len(whole)-1]
		case c == digitOrZero:
			filled = append(filled, '0')
		}
	}
	slices.Reverse(filled)
	text := f.pattern[:first] + whole + string(filled)
	if fraction != "" {
		text += "." + fraction + strings.Repeat("0", max(f.decimals-len(fraction), 0))
	}
	if isNegative {
		text = "-" + text
	}
	return strings.TrimSpace(text + f.suffix)
}
