package filter

import (
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// dateName is the suffix that Cumulocity IoT's document store adds to the path of a timestamp. In a
// query, creationTime.date means the same as creationTime.
const dateName = "date"

// instants lists the paths of the managed object fields in which the server itself provides a
// timestamp.
var instants = []string{
	"creationTime", "lastUpdated", "c8y_Availability.lastMessage",
	"c8y_LwM2MRegistration.registrationTime", "c8y_LwM2MRegistration.lastUpdate",
	"c8y_LwM2MRegistration.nextContactExpected", "c8y_LwM2MRegistration.expires",
}

// isInstant reports whether p refers to a field that always holds a timestamp.
func (p Path) isInstant() bool {
	return slices.Contains(instants, strings.TrimSuffix(p.String(), "."+dateName))
}

// timeless returns an error message if the comparison tests a timestamp field against a literal that is
// not a time, and "" otherwise. Without this check, such a query would silently match either nothing or
// everything.
func (n *comparison) timeless() string {
	if !n.path.isInstant() || n.kind == Null || n.isTime || len(n.parts) > 1 && !n.op.orders() {
		return ""
	}
	said := n.text
	if n.kind == Bool {
		said = string(n.literal.append(nil))
	}
	_, err := platform.ParseTime(said)
	if err == nil {
		return n.path.String() + " must be compared with a time in single quotes"
	}
	return n.path.String() + " must be compared with a time, but " + err.Error()
}

// date converts v to a time value, for a query path that ends in ".date". It returns false unless v is
// a time or a string that can be parsed as a time.
func (v Value) date() (Value, bool) {
	if v.kind == Time {
		return v, true
	}
	if v.kind != Text {
		return Value{}, false
	}
	t, err := platform.ParseTime(v.text)
	return TimeValue(t), err == nil
}
