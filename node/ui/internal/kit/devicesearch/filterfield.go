package devicesearch

import (
	"fmt"
	"strings"

	filter "dormouse/codec/words"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/pageurl"
)

// SelectedGroup returns the group name if a search selects exactly one group, and "" otherwise.
func SelectedGroup(s filter.Search) string {
	name := ""
	for _, w := range s.Words {
		if w.Key == filter.Group {
			if w.Not || len(w.Values) != 1 || name != "" {
				return ""
			}
			name = w.Values[0].Text
		}
	}
	return name
}

// FilterField is the filter as the user typed it, with unknown words marked.
type FilterField struct {
	Typed    string
	Parts    []markedText
	Wrong    []wrongWord
	Complete []forms.Choice // suggested filters
}

type markedText struct {
	Text  string
	Wrong bool
}

type wrongWord struct {
	Text    string // why the word is unknown
	Instead string // the suggested correction, or ""
	Address string // link to the list with that correction
}

// NewFilterField marks the unknown words of a filter, and links to a corrected filter where there
// is a suggestion.
func NewFilterField(typed string, unknown []filter.Unknown) FilterField {
	f := FilterField{Typed: typed}
	rest := typed
	for _, u := range unknown {
		before, after, found := strings.Cut(rest, u.Word)
		if !found {
			continue
		}
		f.Parts = append(f.Parts, markedText{before, false}, markedText{u.Word, true})
		w := wrongWord{Text: u.Text, Instead: correctWord(u)}
		if w.Instead != "" {
			w.Address = pageurl.Devices(strings.Replace(typed, u.Word, w.Instead, 1))
		}
		f.Wrong, rest = append(f.Wrong, w), after
	}
	if len(f.Wrong) > 0 {
		f.Parts = append(f.Parts, markedText{rest, false})
	}
	return f
}

// correctWord applies the parser's suggestion to the key or the value of an unknown word. It
// returns "" if neither gives a valid word.
func correctWord(u filter.Unknown) string {
	key, value, found := strings.Cut(u.Word, ":")
	if u.Suggest == "" || !found {
		return ""
	}
	sign := ""
	if strings.HasPrefix(key, "-") {
		sign = "-"
	}
	for _, word := range []string{sign + u.Suggest + ":" + value, key + ":" + u.Suggest} {
		if s, err := filter.Parse(word); err == nil && len(s.Unknown) == 0 &&
			(s.Sorted || len(s.Words) == 1 && s.Words[0].Key != filter.Free) {
			return word
		}
	}
	return ""
}

// FilterLimitsMessage is what a page says of a filter that is too long.
var FilterLimitsMessage = fmt.Sprintf("A search filter can have at most %d terms, and can refer to at most %d resources.", filter.MaxWords, filter.MaxResources)
