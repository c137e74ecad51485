package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/util/usertext"
)

// otherColumnNames maps what other tools call a column to its key.
var otherColumnNames = map[string]string{"created": names[Added], "added": names[Added], "rssi": names[Signal], "serialnumber": names[Serial]}

// noteUnknownKey examines a term that is searched for in names, and notes whether it seems to be a condition with an unknown
// key. The term stays in the search either way, so that a stored filter keeps its meaning.
func (s *Search) noteUnknownKey(t *token) {
	bare := strings.TrimPrefix(t.typed, "-")
	end := strings.IndexAny(bare, `:=",`)
	if end <= 0 || bare[end] != ':' && bare[end] != '=' || nameWithColons.MatchString(bare) {
		return
	}
	key := bare[:end]
	u := Unknown{Word: t.typed, Suggest: cmp.Or(otherColumnNames[strings.ToLower(key)], usertext.Nearest(key, columnKeys))}
	advice := "."
	if u.Suggest != "" {
		advice = fmt.Sprintf("; did you mean %q?", u.Suggest)
	}
	if strings.IndexAny(bare[end+1:], "<>≤≥≠") == 0 {
		u.Text = fmt.Sprintf("%.60q is not a known filter key%s", key, advice)
		s.Unknown = append(s.Unknown, u)
		return
	}
	u.Text = fmt.Sprintf("%.60q is not a known condition, and no device has that text in its name%s", bare, advice)
	s.Doubtful = append(s.Doubtful, u)
}

// ColumnTerm returns the first term of a filter that has one of the keys name, serial, id, signal, next, new and alarms, or "".
// Before format level 9, such a term was searched for in names.
func ColumnTerm(typed string) string {
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		key, _ := keyOf(&t)
		if slices.Contains(columnKeys, names[key]) {
			return t.typed
		}
	}
	return ""
}
