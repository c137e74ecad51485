package platform

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestOnlyMentionsAreReworded(t *testing.T) {
	inner := Messagef("%s is less than %s", "minAge", Field("minAge"))
	for want, err := range map[string]error{
		"minAge is less than MINAGE":              inner,
		`ä 7: A, "a": minAge is less than MINAGE`: Messagef("ä %d: %s, %q: %v", 7, Field("a"), "a", inner),
		"reading: minAge is less than MINAGE":     fmt.Errorf("reading: %w", inner),
		"A is missing\nB is missing":              errors.Join(wrongShape("%s is missing", Field("a")), wrongShape("%s is missing", Field("b"))),
		"the field A":                             Messagef("the field %q", Field("a")),
		"cut: min":                                Messagef("cut: %.3s", Field("minAge")),
		"than MINAGE":                             inner.Part("than minAge"),
		"minAge is":                               inner.Part("minAge is"),
		"misplaced":                               &Message{Text: "misplaced", Mentions: []Mention{{"a", -1}, {"a", 0}, {"dd", 8}, {"a", 1 << 30}}},
	} {
		if got := MessageOf(err).Reword(strings.ToUpper); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestACodeBelongsToAWholeMessage(t *testing.T) {
	coded := &Message{Text: "empty", Code: EmptyField}
	for format, want := range map[string]string{"%v": EmptyField, "%v.": EmptyField, "item 2: %v": ""} {
		if got := Messagef(format, coded).Code; got != want {
			t.Errorf("%q has the code %q", format, got)
		}
	}
}
