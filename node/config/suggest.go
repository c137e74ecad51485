package config

import "dormouse/internal/util/usertext"

// Suggest is the end of a sentence about an unknown name: "; did you mean x?", or nothing.
func Suggest(name string, known []string) string { return usertext.Suggest(name, known) }

// suggestion is like Suggest, but passes the suggested name through show.
func suggestion(name string, known []string, show func(string) string) string {
	return usertext.SuggestAs(name, known, show)
}

// names are those of all settings.
func names() []string {
	list := make([]string, len(settings))
	for i, s := range settings {
		list[i] = s.name
	}
	return list
}
