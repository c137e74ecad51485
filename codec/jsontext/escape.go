package jsontext

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// EscapeControls replaces characters that could control a terminal or reorder text with \uXXXX escapes.
// These are the control characters except tab and line feed, the bidirectional controls, and the line
// and paragraph separators. Invalid UTF-8 bytes become \ufffd. If text is JSON, its meaning does not
// change.
func EscapeControls(text string) string {
	plain := 0 // most texts have only printable ASCII characters, which need no decoding
	for plain < len(text) && (' ' <= text[plain] && text[plain] <= '~' || text[plain] == '\n') {
		plain++
	}
	if rest := text[plain:]; utf8.ValidString(rest) && !strings.ContainsFunc(rest, isControl) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		if isControl(r) || r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd") {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isControl(r rune) bool {
	return r != '\n' && r != '\t' && unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}
