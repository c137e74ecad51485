package search

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Begins reports whether a word in text starts with the search string typed, ignoring case. The search string
// may span several words, as "gw-kiel" does.
func Begins(text, typed string) bool {
	if typed == "" || typed[0] >= utf8.RuneSelf {
		return beginsRunes(text, typed)
	}
	first := typed[0] | ' ' // most positions can be ruled out by the first byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c >= utf8.RuneSelf:
			return beginsRunes(text, typed)
		case c|' ' != first:
		case (i == 0 || isWordRune(rune(c)) && !isWordRune(rune(text[i-1]))) && HasPrefix(text[i:], typed):
			return true
		}
	}
	return false
}

// beginsRunes implements Begins for text that may contain non-ASCII characters.
func beginsRunes(text, typed string) bool {
	inWord := false
	for i := 0; i < len(text); {
		r := rune(text[i])
		n := 1
		if r >= utf8.RuneSelf {
			r, n = utf8.DecodeRuneInString(text[i:])
		}
		letter := isWordRune(r)
		if (letter && !inWord || i == 0) && HasPrefix(text[i:], typed) {
			return true
		}
		inWord = letter
		i += n
	}
	return typed == ""
}

func isWordRune(r rune) bool {
	if r < utf8.RuneSelf {
		return r|' ' >= 'a' && r|' ' <= 'z' || r >= '0' && r <= '9'
	}
	return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r)
}

// HasPrefix reports whether text begins with prefix, ignoring case.
func HasPrefix(text, prefix string) bool {
	for i := 0; i < len(prefix); i++ {
		if i == len(text) {
			return false
		}
		a, b := text[i], prefix[i]
		if a >= utf8.RuneSelf || b >= utf8.RuneSelf {
			return hasPrefixRunes(text[i:], prefix[i:])
		}
		if a != b && (a|' ' != b|' ' || a|' ' < 'a' || a|' ' > 'z') {
			return false
		}
	}
	return true
}

// hasPrefixRunes implements HasPrefix for text that may contain non-ASCII characters.
func hasPrefixRunes(text, prefix string) bool {
	for prefix != "" {
		a, n := utf8.DecodeRuneInString(text)
		b, m := utf8.DecodeRuneInString(prefix)
		if n == 0 || unicode.ToLower(a) != unicode.ToLower(b) {
			return false
		}
		text = text[n:]
		prefix = prefix[m:]
	}
	return true
}

// like reports whether value equals the filter value v, ignoring case. If v was typed with a trailing
// asterisk, it matches every value with that prefix, and an asterisk alone matches every nonempty
// value.
func like(value string, v *Value) bool {
	if v.Open {
		return value != "" && HasPrefix(value, v.Text)
	}
	return strings.EqualFold(value, v.Text)
}
