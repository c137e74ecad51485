package devicetype

import "strings"

// Placeholders in the text of an alarm or event. ValuePlaceholder is replaced by the value that caused
// it, and LimitPlaceholder by the value in the alarm's rule. Doubling the braces produces the literal
// text.
const (
	ValuePlaceholder = "{value}"
	LimitPlaceholder = "{limit}"
)

var (
	escapeValues   = strings.NewReplacer(ValuePlaceholder, "{"+ValuePlaceholder+"}", LimitPlaceholder, "{"+LimitPlaceholder+"}")
	unescapeValues = strings.NewReplacer("{"+ValuePlaceholder+"}", ValuePlaceholder, "{"+LimitPlaceholder+"}", LimitPlaceholder)
)

// ExpandValue replaces the {value} and {limit} placeholders in the text of an alarm or event. The
// escaped forms {{value}} and {{limit}} become the literal texts {value} and {limit}.
func ExpandValue(text, value, limit string) string {
	var b strings.Builder
	for {
		before, _, found := strings.Cut(text, "{")
		b.WriteString(before)
		text = text[len(before):]
		if !found {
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

// withMessages returns a copy of the mapping in which the given function has been applied to the alarm text
// and the event text.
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

// namesValue reports whether the mapping's alarm or event text contains an unescaped {value} or {limit}
// placeholder.
func (m *Mapping) namesValue() (names bool) {
	m.withMessages(func(text string) string {
		names = names || ExpandValue(text, "", "") != unescapeValues.Replace(text)
		return text
	})
	return names
}
