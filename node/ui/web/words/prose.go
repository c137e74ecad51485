package words

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/dustin/go-humanize"

	"dormouse/internal/util/human"
)

// WithResource appends the resource path to the text of an event, unless the text already
// contains it.
func WithResource(text, path string) string {
	if strings.Contains(text, path) {
		return text
	}
	return text + " (" + path + ")"
}

// ClipForSentence shortens a text to 80 characters.
func ClipForSentence(text string) string { return human.Clip(text, 80) }

// FormatPercent formats a percentage without trailing zeros.
func FormatPercent(percent float64) string {
	return strconv.FormatFloat(percent, 'f', -1, 64) + "\u00a0%"
}

// Ordinal formats a number as 2nd, 11th and so on.
func Ordinal(n int) string { return humanize.Ordinal(n) }

// FailureSentence capitalizes a failure reason and ends it with a full stop. For an empty reason, it returns
// a default sentence.
func FailureSentence(s string) string {
	if s == "" {
		return "The operation failed, and no reason was reported."
	}
	return Capitalize(strings.TrimSuffix(s, ".")) + "."
}

// MaxTextLength limits the characters of a text in a row.
const MaxTextLength = 160

// Capitalize returns a text with its first letter in upper case.
func Capitalize(text string) string {
	_, first := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:first]) + text[first:]
}
