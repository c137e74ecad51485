package words

import (
	"strconv"
	"strings"

	"dormouse/internal/util/human"
)

// thin is a narrow no-break space. It stands between thousands and before a unit.
const thin = "\u202f"

// minus is the typographic minus sign.
const minus = "−"

// Number formats an integer, with thin spaces from five digits on: 9999, 102 418.
func Number(n int64) string {
	digits := strconv.FormatInt(n, 10)
	digits, negative := strings.CutPrefix(digits, "-")
	if len(digits) > 4 {
		var b strings.Builder
		for i, d := range digits {
			if i > 0 && (len(digits)-i)%3 == 0 {
				b.WriteString(thin)
			}
			b.WriteRune(d)
		}
		digits = b.String()
	}
	if negative {
		return minus + digits
	}
	return digits
}

// Count formats a number with its noun: 1 device, 2 devices. The plural is made with an s.
func Count(n int64, noun string) string {
	return Number(n) + " " + human.OneOrMany(n, noun, noun+"s")
}
