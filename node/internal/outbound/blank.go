package outbound

import (
	"strings"
	"unicode"
)

// minUniqueSecret is the length in bytes from which a secret is not part of a word by chance.
const minUniqueSecret = 8

// Blank replaces a secret that a server has echoed. A short one stays inside a longer word, where
// the gap would give it away.
func Blank(text, secret string) string {
	if secret == "" {
		return text
	}
	inWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	parts := strings.Split(text, secret)
	var blanked strings.Builder
	for i, before := range parts[:len(parts)-1] {
		blanked.WriteString(before)
		joined := strings.TrimRightFunc(before, inWord) != before || strings.IndexFunc(parts[i+1], inWord) == 0
		if joined && len(secret) < minUniqueSecret {
			blanked.WriteString(secret)
		} else {
			blanked.WriteString("…")
		}
	}
	return blanked.String() + parts[len(parts)-1]
}
