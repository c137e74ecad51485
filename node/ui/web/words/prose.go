package words

import (
	"strconv"
	"strings"
	"unicode/utf8"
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
func ClipForSentence(text string) string { return Clip(text, 80) }

// FormatPercent formats a percentage without trailing zeros.
func FormatPercent(percent float64) string {
	return strconv.FormatFloat(percent, 'f', -1, 64) + "\u00a0%"
}

// Clip cuts a text after limit characters, and marks the cut with an ellipsis.
func Clip(text string, limit int) string {
	for i := range text {
		limit--
		if limit < 0 {
			return text[:i] + "…"
		}
	}
	return text
}

// Ordinal formats a number as 2nd, 11th and so on.
func Ordinal(n int) string {
	end := "th"
	if n%100 < 11 || n%100 > 13 {
		switch n % 10 {
		case 1:
			end = "st"
		case 2:
			end = "nd"
		case 3:
			end = "rd"
		}
	}
	return Number(int64(n)) + end
}

// FailureSentence capitalizes a failure reason and ends it with a full stop. For an empty reason, it returns
// a default sentence.
func FailureSentence(s string) string {
	if s == "" {
		return "The operation failed, and no reason was reported."
	}
	_, first := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:first]) + strings.TrimSuffix(s[first:], ".") + "."
}

// OneOrMany returns one if n is 1, and many otherwise.
func OneOrMany(n int64, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// MaxTextLength limits the characters of a text in a row.
const MaxTextLength = 160
