package words

import (
	"regexp"
	"strings"
)

// leadingDecimal splits a number from Decimal into its whole part, its decimals, and an optional unit.
var leadingDecimal = regexp.MustCompile(`^(` + minus + `?[0-9` + thin + `]+)(?:\.([0-9]+))?([ \x{a0}].*)?$`)

// maxAlignedDecimals keeps one tiny value from adding many zeros to all others.
const maxAlignedDecimals = 3

// AlignDecimals appends zeros to the numbers in a column of a table, so that their decimal points line up. The
// function cell returns the text of a row, which is a number from Decimal with an optional unit. Other texts stay as they are.
func AlignDecimals[Row any](rows []Row, cell func(*Row) *string) {
	decimals := 0
	for i := range rows {
		parts := leadingDecimal.FindStringSubmatch(*cell(&rows[i]))
		if parts != nil {
			decimals = max(decimals, min(len(parts[2]), maxAlignedDecimals))
		}
	}
	for i := range rows {
		text := cell(&rows[i])
		parts := leadingDecimal.FindStringSubmatch(*text)
		if parts != nil && len(parts[2]) < decimals {
			*text = parts[1] + "." + parts[2] + strings.Repeat("0", decimals-len(parts[2])) + parts[3]
		}
	}
}

// NaturalSortKey pads the numbers in a text with zeros, so that "Hall 2" sorts before "Hall 10".
func NaturalSortKey(text string) string {
	return digitRun.ReplaceAllStringFunc(text, func(n string) string {
		return strings.Repeat("0", max(20-len(n), 0)) + n
	})
}

var digitRun = regexp.MustCompile(`[0-9]+`)
