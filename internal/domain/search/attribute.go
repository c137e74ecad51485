package search

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/internal/domain/attributes"
)

// There are two kinds of terms for a device's attributes. The term attr.customer:0047* compares one attribute with
// a value, and the term attr:harbour looks for a text in all attributes. Both have the key Attribute, and
// Word.Attribute tells them apart.

// minInfix is the number of characters from which attr:TEXT also matches in the middle of a word. A shorter text,
// such as a house number, would match too many devices there.
const minInfix = 3

// isAttributeKey reports whether the text before a term's colon has the form attr.NAME.
func isAttributeKey(key string) bool {
	_, found := attributes.CutPrefix(key)
	return found
}

// attributeOfKey returns the NAME of a key attr.NAME, or "" for any other key.
func attributeOfKey(key string) string {
	if name, found := attributes.CutPrefix(key); found {
		return name
	}
	return ""
}

// checkAttributeKey returns an explanation if the term t, whose key has the form attr.NAME, has an invalid name.
func checkAttributeKey(t *token) *Unknown {
	if attributes.IsName(attributeOfKey(t.key)) {
		return nil
	}
	return &Unknown{Word: t.typed, Text: fmt.Sprintf("%q does not name an attribute. Write the name with %s, as in %s.",
		t.key, attributes.NameRule, examples[Attribute])}
}

// parseAttributeOrder parses the value of a term such as sort:-attr.customer. The result name is "" if the value
// does not name an attribute.
func parseAttributeOrder(t text) (o Order, name string) {
	typed, reversed := strings.CutPrefix(strings.TrimPrefix(t.typed(), "="), "-")
	name = attributeOfKey(typed)
	if !attributes.IsName(name) {
		return 0, ""
	}
	if reversed {
		return ByAttribute.Reversed(), name
	}
	return ByAttribute, name
}

func isAttributeOrder(t text) bool {
	_, name := parseAttributeOrder(t)
	return name != ""
}

// matchesAttribute reports whether v matches the device's attribute with the given name. If name is empty, it
// reports whether any attribute contains the text of v.
func (v *Value) matchesAttribute(name string, d *Device) bool {
	if name != "" {
		return like(d.Attributes.Get(name), v)
	}
	for _, value := range d.Attributes.All() {
		if v.OccursIn(value) {
			return true
		}
	}
	return false
}

// OccursIn reports whether the value of a term attr:TEXT is found in the value of an attribute, ignoring case. A
// text of one or two characters must begin a word.
func (v *Value) OccursIn(value string) bool {
	if utf8.RuneCountInString(v.Text) < minInfix {
		return Begins(value, v.Text)
	}
	first := v.Text[0]
	for i := range len(value) {
		c := value[i]
		mayMatch := c|' ' == first|' ' // most positions can be ruled out by the first byte
		if first >= utf8.RuneSelf {
			mayMatch = c >= utf8.RuneSelf && utf8.RuneStart(c)
		}
		if mayMatch && HasPrefix(value[i:], v.Text) {
			return true
		}
	}
	return false
}

// RequiresAttributes reports whether only a device that has at least one attribute can match the search.
func (s *Search) RequiresAttributes() bool {
	return slices.ContainsFunc(s.Words, func(w Word) bool {
		return w.Key == Attribute && !s.matches(&w, &Device{}, nil, time.Time{})
	})
}

// InAttributes returns a copy of the search in which the terms without a key look for their text in the devices'
// attributes instead of their names. Negated terms stay unchanged. The result changed is false if the search has no
// term to convert.
func (s Search) InAttributes() (_ Search, changed bool) {
	s.Words = slices.Clone(s.Words)
	for i := range s.Words {
		if w := &s.Words[i]; w.Key == Free && !w.Not {
			w.Key = Attribute
			changed = true
		}
	}
	return s, changed
}
