package source

import (
	"strings"

	"dormouse/codec/series"
)

// maxStoredText is the length, in bytes, that a series, a unit or a type can have in an export. Release 0.7.0 has stored
// any text that fitted into a request, and an export must be importable.
const maxStoredText = 1 << 20

// maxText returns the length, in bytes, that a unit or a type can have in the table.
func (l *layout) maxText() int {
	if l.isExport {
		return maxStoredText
	}
	return maxName
}

// parseStoredSeries is parseSeries for an export, in which the fragment can contain dots anywhere, and either part can
// be long or empty. Decoders of release 0.7.0 could also store a fragment with a reserved name. The name is split at the
// first dot that gives a fragment which a new measurement could have, or else at the first dot.
func parseStoredSeries(name string) (series.Series, string) {
	s, cause := parseSeries(name)
	if cause == "" || len(name) > maxStoredText || !strings.Contains(name, ".") {
		return s, cause
	}
	for i := 1; i < len(name); i++ {
		if name[i] == '.' && !series.IsReservedFragment(name[:i]) {
			return series.Series{Fragment: name[:i], Name: name[i+1:]}, ""
		}
	}
	return s, ""
}
