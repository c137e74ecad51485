package usertext

import "strings"

// Suggest returns the end of a sentence about an unknown command, flag or key: "; did you mean x?", or "" if no
// known name is similar. Unlike Nearest, it also recognizes abbreviations.
func Suggest(name string, known []string) string {
	return SuggestAs(name, known, func(s string) string { return s })
}

// SuggestAs is like Suggest, but passes the suggested name through show.
func SuggestAs(name string, known []string, show func(string) string) string {
	best, least := "", 1+max(2, len(name)/3)
	for _, k := range known {
		d := distance(name, k)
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
