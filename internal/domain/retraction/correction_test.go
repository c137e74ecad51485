package retraction

import (
	"slices"
	"strings"
	"testing"

	"dormouse/codec/series"
)

func TestCorrect(t *testing.T) {
	// Each reading is written as three characters: its series, its time and its value.
	readings := func(text string) (all []Reading) {
		for r := range strings.FieldsSeq(text) {
			all = append(all, Reading{Series: PrintOf(r[:1]), Time: int64(r[1]), Value: series.Int(int64(r[2]))})
		}
		return all
	}
	isMarkOf := func(m Mark, r Reading) bool { return m == r.Mark() }
	for _, c := range []struct{ name, old, newer, replaced, redated string }{
		{"another value", "a15", "a16", "a15 a16", ""},
		{"two values with one time", "a15 a16", "a17", "a15 a17 a16", ""},
		{"a series that is no longer produced", "a15 b15", "a16", "a15 a16", ""},
		{"another series", "a15", "b15", "", ""},
		{"other times", "a25 a14", "a34 a46", "", "a14 a34 a25 a46"},
		{"a shift by one interval", "a14 a25", "a24 a35", "a25 a24", "a14 a24"},
		{"fewer readings at other times", "a14 a25", "a34", "", ""},
	} {
		replaced, redated := Correct(readings(c.old), readings(c.newer))
		if !slices.EqualFunc(replaced, readings(c.replaced), isMarkOf) || !slices.EqualFunc(redated, readings(c.redated), isMarkOf) {
			t.Errorf("%+v: the marks are %v and %v", c, replaced, redated)
		}
	}
}
