package config

import (
	"strings"

	"dormouse/internal/util/usertext"
)

// Suggest is the end of a sentence about an unknown name: "; did you mean x?", or nothing.
func Suggest(name string, known []string) string {
	return suggestion(name, known, func(s string) string { return s })
}

// suggestion is the end of a sentence about an unknown name: what may have
// been meant, or nothing.
func suggestion(name string, known []string, show func(string) string) string {
	best, least := "", 1+max(2, len(name)/3)
	for _, k := range known {
		d := usertext.Distance(name, k)
		if strings.HasPrefix(k, name) || strings.HasPrefix(name, k) {
			d = min(d, 2)
		}
		if d < least {
			best, least = k, d
		}
	}
	if best == "" || name == "" {
		return ""
	}
	return "; did you mean " + show(best) + "?"
}

// names are those of all settings.
func names() []string {
	list := make([]string, len(settings))
	for i, s := range settings {
		list[i] = s.name
	}
	return list
}
