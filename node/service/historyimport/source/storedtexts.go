package source

import "dormouse/codec/series"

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
// be long or empty.
func parseStoredSeries(name string) (series.Series, string) {
	s, cause := parseSeries(name)
	if cause == "" || len(name) > maxStoredText {
		return s, cause
	}
	for i := range len(name) {
		if name[i] != '.' || series.IsReservedFragment(name[:i]) {
			continue
		}
		s = series.Series{Fragment: name[:i], Name: name[i+1:]}
		cause = ""
		if s.Fragment != "" {
			break
		}
	}
	return s, cause
}
