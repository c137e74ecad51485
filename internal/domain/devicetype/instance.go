package devicetype

import (
	"strconv"
	"strings"
)

// Placeholder is replaced by the object instance ID in the series, types and texts of a mapping.
// Writing it with doubled braces, as {{instance}}, produces the literal text.
const Placeholder = "{instance}"

const escapedPlaceholder = "{" + Placeholder + "}"

// Expand replaces each {instance} placeholder in a mapping's series, type or text with the given object
// instance ID. An escaped {{instance}} becomes the literal text {instance}.
func Expand(text string, instance uint16) string {
	if !strings.Contains(text, Placeholder) {
		return text
	}
	parts := strings.Split(text, escapedPlaceholder)
	for i := range parts {
		parts[i] = strings.ReplaceAll(parts[i], Placeholder, strconv.Itoa(int(instance)))
	}
	return strings.Join(parts, Placeholder)
}

// placeholders returns the number of unescaped {instance} placeholders in text.
func placeholders(text string) int {
	return strings.Count(text, Placeholder) - strings.Count(text, escapedPlaceholder)
}

// withTexts returns a copy of the mapping in which the given function has been applied to every string that
// may contain an {instance} placeholder.
func (m *Mapping) withTexts(change func(string) string) Mapping {
	out := *m
	if s := m.Measurement; s != nil {
		out.Measurement = &Measurement{change(s.Type), change(s.Fragment), change(s.Series), s.Unit}
	}
	if a := m.Alarm; a != nil {
		out.Alarm = &Alarm{a.Severity, change(a.Type), a.Status, change(a.Text), a.When}
	}
	if e := m.Event; e != nil {
		out.Event = &Event{change(e.Type), change(e.Text)}
	}
	return out
}

// checkPlaceholder records an error if the series name has more than one {instance} placeholder, or a
// placeholder next to a digit. The instance ID would then be ambiguous, so instances of two mappings
// could end up with the same series name.
func (b *body) checkPlaceholder(m *Measurement) {
	name := strings.ReplaceAll(m.Fragment+"."+m.Series, escapedPlaceholder, "{}")
	before, after, found := strings.Cut(name, Placeholder)
	switch {
	case !found:
	case strings.Contains(after, Placeholder):
		b.fault("measurement.series", "%s must not appear more than once in %q", Placeholder, m.Fragment+"."+m.Series)
	case strings.TrimRight(before, digits) != before || strings.TrimLeft(after, digits) != after:
		b.fault("measurement.series", "%s must not be next to a digit: put _ between them", Placeholder)
	}
}

const digits = "0123456789"
