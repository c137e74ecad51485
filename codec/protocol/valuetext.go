package protocol

import "strings"

// In the text of an alarm or an event, ValuePlaceholder stands for the value that caused it.
// LimitPlaceholder stands for the value of the alarm's rule. With doubled braces each stands for its
// own letters.
const (
	ValuePlaceholder = "{value}"
	LimitPlaceholder = "{limit}"
)

var (
	escapeValues   = strings.NewReplacer(ValuePlaceholder, "{"+ValuePlaceholder+"}", LimitPlaceholder, "{"+LimitPlaceholder+"}")
	unescapeValues = strings.NewReplacer("{"+ValuePlaceholder+"}", ValuePlaceholder, "{"+LimitPlaceholder+"}", LimitPlaceholder)
)

// ExpandValue returns the text of an alarm or an event as it reads for a value and a limit.
func ExpandValue(text, value, limit string) string {
	var b strings.Builder
	for {
		before, _, found := strings.Cut(text, "{")
		b.WriteString(before)
		if text = text[len(before):]; !found {
			return b.String()
		}
		for _, pair := range [][2]string{
			{"{" + ValuePlaceholder + "}", ValuePlaceholder}, {"{" + LimitPlaceholder + "}", LimitPlaceholder},
			{ValuePlaceholder, value}, {LimitPlaceholder, limit}, {"{", "{"},
		} {
			if rest, is := strings.CutPrefix(text, pair[0]); is {
				b.WriteString(pair[1])
				text = rest
				break
			}
		}
	}
}

// withMessages returns a copy of the mapping in which change has replaced the texts of its alarm and
// its event.
func (m *Mapping) withMessages(change func(string) string) Mapping {
	out := *m
	if a := m.Alarm; a != nil {
		out.Alarm = &Alarm{a.Severity, a.Type, a.Status, change(a.Text), a.When}
	}
	if e := m.Event; e != nil {
		out.Event = &Event{e.Type, change(e.Text)}
	}
	return out
}

// namesValue reports whether a text of the mapping has a ValuePlaceholder or a LimitPlaceholder.
func (m *Mapping) namesValue() (names bool) {
	m.withMessages(func(text string) string {
		names = names || ExpandValue(text, "", "") != unescapeValues.Replace(text)
		return text
	})
	return names
}
