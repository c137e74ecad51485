package search

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// text is one value of a search term, with its quotation marks removed.
type text struct {
	said   string
	quoted bool // the value starts with a quote, so it has no operator
	star   bool // the value ends with an unquoted asterisk, which is not part of said

	hasQuotes bool // some part of the value was quoted
}

// typed returns the value without its quotation marks, but with its trailing asterisk.
func (t text) typed() string {
	if t.star {
		return t.said + "*"
	}
	return t.said
}

// isMissing reports whether t is only the gap that a stray comma or colon leaves in a term with the given key.
func (t text) isMissing(key Key) bool { return t.said == "" && (key == Free || !t.quoted) && !t.star }

// token is one term of a search filter, split into its negation, key and values.
type token struct {
	typed  string // the term exactly as it was typed
	not    bool
	key    string // the text before the first colon; empty if there is no key
	values []text // never empty
}

// cut skips leading spaces and returns the first term of s and the remaining text. ok is false if s has
// no more terms.
func cut(s string) (t token, rest string, ok bool) {
	s = strings.TrimLeftFunc(s, unicode.IsSpace)
	if s == "" {
		return t, "", false
	}
	i := 0
	if r, _ := utf8.DecodeRuneInString(s[1:]); s[0] == '-' && len(s) > 1 && !unicode.IsSpace(r) {
		t.not = true
		i = 1
	}
	var value part
	inside := false
	for i < len(s) {
		r, n := utf8.DecodeRuneInString(s[i:])
		switch {
		case inside && r == '"' && strings.HasPrefix(s[i+1:], `"`):
			value.write(`"`, true)
			i++
		case r == '"':
			inside = !inside
			value.write("", true)
		case inside:
			value.write(s[i:i+n], true)
		case unicode.IsSpace(r):
			t.typed = s[:i]
			t.values = append(t.values, value.text())
			return t, s[i:], true
		case r == ':' && t.key == "" && len(t.values) == 0 && !value.quoted && value.Len() > 0:
			t.key, value = value.String(), part{}
		case r == ',':
			t.values = append(t.values, value.text())
			value = part{}
		default:
			value.write(s[i:i+n], false)
		}
		i += n
	}
	t.typed = s
	t.values = append(t.values, value.text())
	return t, "", true
}

// part accumulates the characters of one value while cut scans a term.
type part struct {
	strings.Builder
	quoted, star, hasQuotes bool
}

func (p *part) write(s string, quoted bool) {
	p.quoted = p.quoted || quoted && p.Len() == 0
	p.star = !quoted && s == "*"
	p.hasQuotes = p.hasQuotes || quoted
	p.WriteString(s)
}

func (p *part) text() text {
	s := p.String()
	if p.star {
		s = s[:len(s)-1]
	}
	return text{s, p.quoted, p.star, p.hasQuotes}
}

// Quote returns s in a form that a search filter reads as one literal value, adding double quotes only
// if they are needed.
func Quote(s string) string { return string(appendText(nil, s)) }

// appendText appends s to dst as one literal value of a search term, adding double quotes only if they
// are needed.
func appendText(dst []byte, s string) []byte {
	if s != "" && strings.TrimLeft(s, "-"+operatorSigns) == s && !strings.ContainsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`",:<>=*`, r) }) {
		return append(dst, s...)
	}
	return appendQuoted(dst, s)
}

func appendQuoted(dst []byte, s string) []byte {
	return append(append(append(dst, '"'), strings.ReplaceAll(s, `"`, `""`)...), '"')
}
