// Package human formats counts, sizes, durations and lists for people, shortens texts, and parses the
// durations that people type.
package human

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// Count formats a number with its noun, such as "1 device" or "2 devices". The plural is made with an s.
func Count[N int | int64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, OneOrMany(n, noun, noun+"s"))
}

// OneOrMany returns one if n is 1, and many otherwise.
func OneOrMany[N int | int64](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Bytes formats a size in decimal units, such as "48 B", "1.2 MB" or "83 GB".
func Bytes(n int64) string {
	size := uint64(max(n, 0))
	text := humanize.Bytes(size)
	if strings.HasPrefix(text, "1000 ") { // rounding has reached the next unit
		return humanize.Bytes(size + size/1000)
	}
	return text
}

// And joins words as in "a, b and c".
func And(words []string) string { return english.WordSeries(words, "and") }

// Or joins words as in "a, b or c".
func Or(words []string) string { return english.WordSeries(words, "or") }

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

// ClipBytes cuts a text after at most limit bytes, and marks the cut with an ellipsis. What remains of a
// cut text is valid UTF-8.
func ClipBytes(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}

// Truncate cuts a text after at most limit bytes, without splitting a character and without marking the cut.
func Truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:limit]
}
