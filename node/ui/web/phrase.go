package web

import (
	"html/template"

	"dormouse/node/ui/web/words"
)

// Phrase is a text that contains a time, which the browser keeps up to date.
type Phrase struct {
	Before string
	At     words.Moment
	As     timeStyle
	After  string
}

// timeStyle is how a phrase shows its time.
type timeStyle int

const (
	AsTime  timeStyle = iota // 14:32
	AsSince                  // 10 h ago, in 18 min
	AsLeft                   // 52 s, and counting down
)

// Empty reports whether the phrase has neither text nor time.
func (p Phrase) Empty() bool { return p.Before+p.After == "" && p.At.Zero() }

// Say renders a phrase as HTML.
func (f *Frame) Say(p Phrase) template.HTML {
	at := template.HTML("")
	switch {
	case p.At.Zero():
	case p.As == AsSince:
		at = f.Since(p.At)
	case p.As == AsLeft:
		at = f.Left(p.At)
	default:
		at = f.At(p.At)
	}
	return template.HTML(template.HTMLEscapeString(p.Before)) + at + template.HTML(template.HTMLEscapeString(p.After))
}
