package refusals

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// These are the maximum lengths of recorded texts, in bytes before escaping.
const (
	maxText = 128
	maxWhy  = 200
)

// clean makes an untrusted string safe to display. It escapes unprintable characters in the form \x00 or
// \u202e. The argument most is the maximum length in bytes; a longer string is truncated and ends with three
// dots.
func clean(s string, most int) string {
	cut := len(s) > most
	if cut {
		for most > 0 && !utf8.RuneStart(s[most]) {
			most--
		}
		s = s[:most]
	}
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1, r < ' ', r == 0x7f:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case !unicode.IsPrint(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
		s = s[n:]
	}
	if cut {
		b.WriteString("...")
	}
	return b.String()
}
