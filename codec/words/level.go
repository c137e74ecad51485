package words

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/format"
)

// Each release has extended the filter language. A node of an earlier release does not reject an
// unknown term, but searches for the term in device names or ignores it. A filter must therefore not be
// stored or sent to another node unless all nodes of the cluster understand all of its terms.
//
// A new key, value, operator or spelling needs a case in termLevel and a line in testdata/terms.txt.

// RequiredLevel returns the lowest format level (cluster-wide data format version) at which every node
// interprets the given device filter as [Parse] does in this release. Invalid terms, which Parse lists in
// Search.Unknown, do not raise the level.
func RequiredLevel(typed string) format.Level {
	level := format.First
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		level = max(level, termLevel(t))
	}
	return level
}

// CheckLevel checks that every node of the cluster understands the given device filter. It returns a
// format.ErrUpgrade if the filter requires a higher format level than inForce, the cluster's current level.
// The error names the first term that requires the higher level. Call CheckLevel for every filter that is
// stored or sent to another node.
func CheckLevel(typed string, inForce format.Level) error {
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		level := termLevel(t)
		if level <= inForce {
			continue
		}
		action := fmt.Sprintf("use the filter term %.100s", t.typed)
		if term, _ := Parse(t.typed); RequiredLevel(term.String()) <= inForce { // a single term cannot exceed the limits of Parse
			action += fmt.Sprintf(" (write it as %.100s instead)", term.String())
		}
		return format.Require(inForce, level, action)
	}
	return nil
}

// firstOperators lists the spellings of comparison operators that all releases understand.
var firstOperators = []string{"", "=", "<", "<=", ">", ">="}

// termLevel returns the lowest cluster format level at which all nodes understand one term of a device
// filter. The result depends on how the user spelled the term, because older releases accept fewer spellings.
func termLevel(typed token) format.Level {
	var s Search
	parsed := typed
	parsed.values = slices.Clone(typed.values) // take modifies the values
	s.addTerm(&parsed)
	switch {
	case len(s.Words) == 0 && !s.Sorted:
		return format.First
	case s.Sorted && slices.ContainsFunc(parsed.values, isAttributeOrder):
		return format.Fifth
	case typed.key == "" && parsed.key != "": // a term without a colon, such as battery<30
		return max(format.Fourth, wordLevel(&s))
	case s.Sorted && (typed.not || s.Order > New || slices.ContainsFunc(typed.values, isLaterOrder)):
		return format.Third
	case s.Sorted:
		return format.First
	case s.Words[0].Key == Free:
		return wordLevel(&s)
	case slices.ContainsFunc(typed.values, func(t text) bool { return hasLaterOperator(s.Words[0].Key, t) }):
		return max(format.Fourth, wordLevel(&s))
	}
	return wordLevel(&s)
}

// isLaterOrder reports whether the value of a sort: term uses a sort order or a spelling that was added
// in release 0.2.0.
func isLaterOrder(t text) bool {
	order, _, _, why := parseOrder(t)
	return why == "" && (order > New || t.quoted && strings.HasPrefix(t.said, "="))
}

// hasLaterOperator reports whether a value begins with an operator that release 0.3.0 added, such as ≥ or ==.
func hasLaterOperator(key Key, t text) bool {
	_, rest, _ := cutOperator(key, t.said)
	return !t.quoted && !slices.Contains(firstOperators, strings.TrimSuffix(t.said, rest))
}

// wordLevel returns the lowest cluster format level at which all nodes understand the keys and values of a
// parsed device filter. It does not consider how the user spelled them.
func wordLevel(s *Search) format.Level {
	level := format.First
	for _, w := range s.Words {
		for _, v := range w.Values {
			level = max(level, v.level(w.Key))
		}
	}
	return level
}

func (v *Value) level(key Key) format.Level {
	switch {
	case key == Endpoint, key == Refused && !v.Open && AllCauses[v.Place] == bootstrapClosed:
		return format.Eighth
	case key == PreSharedKey, key == Refused && !v.Open && AllCauses[v.Place] == endedKey:
		return format.Seventh
	case key == Attribute:
		return format.Fifth
	case key == Group && v.GroupID() != 0:
		return format.Fifth
	case key == Free && strings.ContainsAny(v.Text, "≤≥≠"):
		// Earlier nodes drop the quotes when they pass such a text on, and the receiver then takes it for a condition.
		return format.Fifth
	case key == Group && strings.IndexAny(v.Text, "!≤≥≠^~?") == 0:
		// Earlier nodes do not quote such a name, so they would miss its entry in Groups.
		return format.Fourth
	case key == LastValue, key == Refused && !v.Open && v.Place >= len(Causes):
		return format.Fourth
	case key == Revision, key == Desired:
		return format.Third
	}
	return format.First
}
