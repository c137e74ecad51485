package ui

import (
	"html/template"

	"dormouse/node/ui/words"
)

// phrase is a text that contains a time, which the browser keeps up to date.
type phrase struct {
	Before string
	At     words.Moment
	As     timeStyle
	After  string
}

// timeStyle is how a phrase shows its time.
type timeStyle int

const (
	asTime  timeStyle = iota // 14:32
	asSince                  // 10 h ago, in 18 min
	asLeft                   // 52 s, and counting down
)

// Empty reports whether the phrase has neither text nor time.
func (p phrase) Empty() bool { return p.Before+p.After == "" && p.At.Zero() }

// Say renders a phrase as HTML.
func (f *frame) Say(p phrase) template.HTML {
	at := template.HTML("")
	switch {
	case p.At.Zero():
	case p.As == asSince:
		at = f.Since(p.At)
	case p.As == asLeft:
		at = f.Left(p.At)
	default:
		at = f.At(p.At)
	}
	return template.HTML(template.HTMLEscapeString(p.Before)) + at + template.HTML(template.HTMLEscapeString(p.After))
}
