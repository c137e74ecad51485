package search

import (
	"fmt"
	"slices"

	"dormouse/codec/format"
	"dormouse/internal/domain/checkin"
)

// Each release has extended the filter language. A node of the previous release does not reject an
// unknown term, but searches for the term in device names or ignores it. A filter must therefore not be
// stored or sent to another node unless all nodes of the cluster understand all of its terms.
//
// A new key needs an entry in keyLevels, and a new value, operator or spelling needs a case in termLevel. Each also
// needs a line in testdata/terms.txt.

// RequiredLevel returns the lowest format level (cluster-wide data format version) at which every node
// interprets the given device filter as [Parse] does in this release. It returns 0 if the previous release
// understands the whole filter. Invalid terms, which Parse lists in Search.Unknown, do not raise the level.
func RequiredLevel(typed string) (level format.Level) {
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
		if level > inForce {
			return format.Require(inForce, level, fmt.Sprintf("use the filter term %.100s", t.typed))
		}
	}
	return nil
}

// keyLevels has the format level of each key that the last release does not know.
var keyLevels = map[Key]format.Level{
	Line: format.Ninth, DeviceName: format.Ninth, Serial: format.Ninth, ID: format.Ninth, Signal: format.Ninth,
	NextCheckIn: format.Ninth, Added: format.Ninth, AlarmCount: format.Ninth,
}

// termLevel returns the format level that one term of a device filter requires, or 0 if the previous release
// understands the term.
func termLevel(t token) (level format.Level) {
	var s Search
	s.addTerm(&t)
	for _, w := range s.Words {
		level = max(level, keyLevels[w.Key])
		if w.Key == State && slices.ContainsFunc(w.Values, isNotResponding) {
			level = max(level, format.Ninth)
		}
	}
	return level
}

func isNotResponding(v Value) bool { return StateValues[v.Place] == string(checkin.NotResponding) }
