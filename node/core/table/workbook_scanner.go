package table

import (
	"html"
	"io"
	"strings"
)

type tokenKind uint8

const (
	otherToken tokenKind = iota // a comment or a declaration
	startTag
	endTag
	characters
)

// token is a piece of an XML document. Its strings share memory with a large part of that document.
type token struct {
	kind tokenKind
	name string // of a tag, without the prefix of its namespace
	text string // the characters, or the unparsed attributes of a start tag
}

// scanner splits XML in UTF-8 into tokens. Package encoding/xml allocates every name and attribute, and would take
// about as long for a large sheet as the import of its devices. A scanner does not expand entities that a document
// defines, and does not check that tags match; the checksums of the archive detect damage.
type scanner struct {
	r       io.Reader
	buffer  []byte
	window  string // has been read, but not yet returned
	closing string // the name of the last tag, if that has the form <name/>
}

// next returns the next token, or io.EOF. An empty element yields a start tag and an end tag.
func (s *scanner) next() (token, error) {
	if name := s.closing; name != "" {
		s.closing = ""
		return token{kind: endTag, name: name}, nil
	}
	for {
		if t, rest, isComplete := s.cutToken(s.window); isComplete {
			s.window = rest
			return t, nil
		}
		if len(s.window) > maxText {
			return token{}, tooLarge("unpacked bytes in one element", maxText)
		}
		n, err := io.ReadFull(s.r, s.buffer)
		if err != nil && err != io.ErrUnexpectedEOF {
			return token{}, err
		}
		s.window += string(s.buffer[:n])
	}
}

func (s *scanner) cutToken(text string) (t token, rest string, isComplete bool) {
	switch start := strings.IndexByte(text, '<'); {
	case start < 0:
		return t, "", false
	case start > 0:
		return token{kind: characters, text: html.UnescapeString(text[:start])}, text[start:], true
	case strings.HasPrefix(text, "<![CDATA["):
		text, rest, isComplete = strings.Cut(text[len("<![CDATA["):], "]]>")
		return token{kind: characters, text: text}, rest, isComplete
	case strings.HasPrefix(text, "<!--"):
		_, rest, isComplete = strings.Cut(text, "-->")
		return t, rest, isComplete
	}
	var quote byte
	for i := range len(text) {
		switch c := text[i]; {
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '"' || c == '\'':
			quote = c
		case c == '>':
			return s.parseTag(text[1:i]), text[i+1:], true
		}
	}
	return t, "", false
}

// parseTag parses the text between < and >.
func (s *scanner) parseTag(text string) token {
	if text == "" || text[0] == '?' || text[0] == '!' {
		return token{kind: otherToken}
	}
	if text[0] == '/' {
		return token{kind: endTag, name: localName(text[1:])}
	}
	text, isEmpty := strings.CutSuffix(text, "/")
	end := 0
	for end < len(text) && text[end] > ' ' {
		end++
	}
	t := token{kind: startTag, name: localName(text[:end]), text: text[end:]}
	if isEmpty {
		s.closing = t.name
	}
	return t
}

func localName(name string) string {
	return strings.TrimSpace(name[strings.LastIndexByte(name, ':')+1:])
}

// attribute returns the value of a start tag's attribute in any namespace, or "".
func (t token) attribute(name string) string {
	for rest := t.text; ; {
		key, value, _ := strings.Cut(rest, "=")
		value = strings.TrimSpace(value)
		if value == "" {
			return ""
		}
		value, rest, _ = strings.Cut(value[1:], value[:1])
		if localName(key) == name && !strings.Contains(key, "xmlns:") {
			return html.UnescapeString(value)
		}
	}
}
