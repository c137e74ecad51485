package provision

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"dormouse/codec/jsontext"
)

// guardedRemark begins the remark that marks a CSV line in which [Guard] has inserted apostrophes to stop
// spreadsheets from evaluating cells as formulas. A [Reader] removes such apostrophes only from marked lines,
// so an apostrophe in any other line remains part of its cell.
const guardedRemark = "guarded against formulas"

// formulaSigns lists the characters that make a spreadsheet evaluate a cell as a formula. They are also
// dangerous after a delimiter inside a cell, because Excel splits a file at the delimiter of its
// locale, regardless of the delimiter that the file uses.
const formulaSigns = "=+-@\t＝＋－＠"

var (
	formulaSign    = "[" + strings.ReplaceAll(formulaSigns, "-", `\-`) + "]"
	formula        = regexp.MustCompile(`^(['" ]*` + formulaSign + `)|([,;\n])(['"]*` + formulaSign + `)`)
	guardedFormula = regexp.MustCompile(`^'(['" ]*` + formulaSign + `)|([,;\n])'(['"]*` + formulaSign + `)`)
	escape         = regexp.MustCompile(`\\u([0-9a-f]{4})`)
)

// Guard makes text safe to use as a CSV cell. It inserts an apostrophe before anything that a
// spreadsheet would evaluate as a formula, and escapes control characters as \uXXXX, as well as the first character of a
// text that looks like the result of a failed formula. Unguard reverses these changes.
func Guard(text string) string {
	if isErrorValue(text) {
		return fmt.Sprintf(`\u%04x%s`, text[0], text[1:])
	}
	if strings.Contains(text, `\u`) {
		text = escape.ReplaceAllString(text, `\u005cu$1`)
	}
	text = jsontext.EscapeControls(text)
	if !mayHaveFormula(text) {
		return text
	}
	return formula.ReplaceAllString(text, "${2}'${1}${3}")
}

// mayHaveFormula rules out most texts that the pattern formula does not match, such as dates, at a fraction of its cost.
func mayHaveFormula(text string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeft(text, `'" `))
	return strings.ContainsRune(formulaSigns, first) || strings.ContainsAny(text, ",;\n") && strings.ContainsAny(text, formulaSigns)
}

// Unguard reverses Guard: it removes the inserted apostrophes and decodes the \uXXXX escapes in cell.
func Unguard(cell string) string {
	return escape.ReplaceAllStringFunc(guardedFormula.ReplaceAllString(cell, "${2}${1}${3}"), func(escaped string) string {
		r, _ := strconv.ParseUint(escaped[2:], 16, 16) // cannot fail: the pattern matched four hex digits
		return string(rune(r))
	})
}
