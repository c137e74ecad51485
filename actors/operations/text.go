package operations

import (
	"regexp"
	"time"

	"dormouse/codec/platform"
)

const timeLayout = "2006-01-02 15:04 UTC"

var timePattern = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d UTC`)

// FormatTime formats a time for a sentence, in UTC and to the minute.
func FormatTime(t time.Time) string { return t.UTC().Format(timeLayout) }

// SplitTimes divides a sentence into the times that [FormatTime] has written and the text between them.
func SplitTimes(sentence string) []platform.TextPart {
	return MarkTimes([]platform.TextPart{{Text: sentence}}, timePattern, func(part *platform.TextPart) {
		part.Time, _ = time.Parse(timeLayout, part.Text) // an impossible date remains plain text
	})
}

// MarkTimes makes each match of pattern in the given parts a part of its own, and calls setValue for the new part.
// It does not divide parts that already have a value, and it drops empty parts.
func MarkTimes(parts []platform.TextPart, pattern *regexp.Regexp, setValue func(*platform.TextPart)) []platform.TextPart {
	var marked []platform.TextPart
	addText := func(text string) {
		if text != "" {
			marked = append(marked, platform.TextPart{Text: text})
		}
	}
	for _, part := range parts {
		if HasValue(part) {
			marked = append(marked, part)
			continue
		}
		done := 0
		for _, at := range pattern.FindAllStringIndex(part.Text, -1) {
			addText(part.Text[done:at[0]])
			match := platform.TextPart{Text: part.Text[at[0]:at[1]]}
			setValue(&match)
			marked = append(marked, match)
			done = at[1]
		}
		addText(part.Text[done:])
	}
	return marked
}

// HasValue reports whether a part stands for a value, rather than being plain text.
func HasValue(part platform.TextPart) bool { return part != platform.TextPart{Text: part.Text} }
