package words

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// text is a value without its quotes.
type text struct {
	said   string
	quoted bool // its first letter is: it has no operator
	star   bool // it ends with a star that is not quoted, and is not in said

	hasQuotes bool // anywhere
}

// typed is the value without its quotes.
func (t text) typed() string {
	if t.star {
		return t.said + "*"
	}
	return t.said
}

// token is one word, taken apart.
type token struct {
	typed  string // to the letter
	not    bool
	key    string // what stands before the first colon, "" for none
	values []text // one at least
}

// cut takes the first word off, behind blanks; ok is false at the end.
func cut(s string) (t token, rest string, ok bool) {
	s = strings.TrimLeftFunc(s, unicode.IsSpace)
	if s == "" {
		return t, "", false
	}
	i := 0
	if r, _ := utf8.DecodeRuneInString(s[1:]); s[0] == '-' && len(s) > 1 && !unicode.IsSpace(r) {
		t.not, i = true, 1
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
			t.typed, t.values = s[:i], append(t.values, value.text())
			return t, s[i:], true
		case r == ':' && t.key == "" && len(t.values) == 0 && !value.quoted && value.Len() > 0:
			t.key, value = value.String(), part{}
		case r == ',':
			t.values, value = append(t.values, value.text()), part{}
		default:
			value.write(s[i:i+n], false)
		}
		i += n
	}
	t.typed, t.values = s, append(t.values, value.text())
	return t, "", true
}

// part is a text that is being read.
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

// Quote writes a text so that it is read as one value.
func Quote(s string) string { return string(appendText(nil, s)) }

// appendText writes what cut reads as one value.
func appendText(dst []byte, s string) []byte {
	if s != "" && strings.TrimLeft(s, "-"+operatorSigns) == s && !strings.ContainsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`",:<>=*`, r) }) {
		return append(dst, s...)
	}
	return appendQuoted(dst, s)
}

func appendQuoted(dst []byte, s string) []byte {
	return append(append(append(dst, '"'), strings.ReplaceAll(s, `"`, `""`)...), '"')
}
