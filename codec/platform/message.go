package platform

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Field is the name of a request's field or parameter. As an argument of [Messagef], it becomes a [Mention].
type Field string

// A Mention is a place where an error message names a field or a parameter of the request.
type Mention struct {
	Field  string `json:"field"`
	Offset int    `json:"offset"` // in bytes from the start of the message
}

// EmptyField is the code of an error about a text that must not be empty. The error's only mention is that field.
const EmptyField = "EMPTY_FIELD"

// A Message is an error that knows where it mentions fields, so that each front end can use its own names for them.
type Message struct {
	Text     string
	Code     string // identifies the meaning of the whole text, or is ""
	Mentions []Mention
	cause    error
}

func (m *Message) Error() string { return m.Text }
func (m *Message) Unwrap() error { return m.cause }

// Messagef is like fmt.Errorf, but records the mentions of each argument that is a [Field] or an error.
func Messagef(format string, args ...any) *Message {
	cause := fmt.Errorf(format, args...)
	m := &Message{Text: cause.Error(), cause: cause}
	for i, arg := range args {
		inner := &Message{}
		switch arg := arg.(type) {
		case Field:
			inner = &Message{Text: string(arg), Mentions: []Mention{{Field: string(arg)}}}
		case error:
			inner = MessageOf(arg)
		}
		if inner.Code == "" && len(inner.Mentions) == 0 {
			continue
		}
		// An argument begins where the text changes if that argument alone is replaced.
		probe := slices.Clone(args)
		probe[i] = errors.New("\x00")
		other := fmt.Errorf(format, probe...).Error()
		at := 0
		for at < min(len(other), len(m.Text)) && other[at] == m.Text[at] {
			at++
		}
		m.include(inner, at)
	}
	return m
}

// MessageOf returns the text of an error, with the mentions of the messages that it wraps.
func MessageOf(err error) *Message {
	var causes []error
	switch err := err.(type) {
	case *Message:
		return &Message{Text: err.Text, Code: err.Code, Mentions: err.Mentions}
	case interface{ Unwrap() error }:
		causes = []error{err.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = err.Unwrap()
	}
	m := &Message{Text: err.Error()}
	for _, cause := range causes {
		if cause != nil {
			inner := MessageOf(cause)
			m.include(inner, strings.LastIndex(m.Text, inner.Text))
		}
	}
	return m
}

// include takes over the mentions of a message that begins at an offset of m, and its code if m adds only a full stop.
func (m *Message) include(inner *Message, at int) {
	if at < 0 || !strings.HasPrefix(m.Text[at:], inner.Text) {
		return
	}
	if m.Text == inner.Text || m.Text == inner.Text+"." {
		m.Code = inner.Code
	}
	for _, mention := range inner.Mentions {
		m.Mentions = append(m.Mentions, Mention{mention.Field, at + mention.Offset})
	}
}

// OfKind makes errors.Is find a sentinel error in m, without adding the sentinel's text.
func (m *Message) OfKind(kind error) error {
	m.cause = errors.Join(kind, m.cause)
	return m
}

// Reword returns the message with other names for the fields that it mentions. A name also replaces the quotation marks
// around its field. A field stays as it is if name returns "".
func (m *Message) Reword(name func(field string) string) string {
	var b strings.Builder
	done := 0
	for _, mention := range m.Mentions {
		start, end := mention.Offset, mention.Offset+len(mention.Field)
		replacement := name(mention.Field)
		if replacement == "" || start < done || start > len(m.Text)-len(mention.Field) || !strings.EqualFold(m.Text[start:end], mention.Field) {
			continue
		}
		if strings.HasSuffix(m.Text[done:start], `"`) && strings.HasPrefix(m.Text[end:], `"`) {
			start, end = start-1, end+1
		}
		b.WriteString(m.Text[done:start] + replacement)
		done = end
	}
	return b.String() + m.Text[done:]
}

// Part returns a piece of the message, such as the reason of a [FieldError], with the mentions that lie in that piece.
func (m *Message) Part(text string) *Message {
	if text == m.Text {
		return m
	}
	part := &Message{Text: text}
	at := strings.LastIndex(m.Text, text)
	for _, mention := range m.Mentions {
		if at >= 0 && mention.Offset >= at && mention.Offset < at+len(text) {
			part.Mentions = append(part.Mentions, Mention{mention.Field, mention.Offset - at})
		}
	}
	return part
}

// wrongShape returns an ErrShape with a formatted text.
func wrongShape(format string, args ...any) error { return Messagef(format, args...).OfKind(ErrShape) }
