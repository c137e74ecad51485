package outbound

import (
	"strings"
	"unicode"
)

// minUniqueSecret is the length in bytes at which a secret is long enough not to occur inside another
// word by chance.
const minUniqueSecret = 8

// Blank redacts a secret in text that a server has sent back, by replacing each occurrence with "…". A
// short secret is not replaced where it happens to be part of a longer word. A reader could guess that word's
// missing letters, and would thereby learn the secret.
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
