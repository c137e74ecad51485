package fleetview

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/ui/web"
)

// SelectedGroup returns the group name if a search selects exactly one group, and "" otherwise.
func SelectedGroup(s search.Search) string {
	name := ""
	for _, w := range s.Words {
		if w.Key == search.Group {
			if w.Not || len(w.Values) != 1 || name != "" {
				return ""
			}
			name = w.Values[0].Text
		}
	}
	return name
}

// FilterField is a search filter as the user typed it, with its invalid terms marked.
type FilterField struct {
	Typed    string
	Parts    []markedText
	Wrong    []invalidTerm
	Meant    web.Link     // the filter that selects a group whose name was typed as plain text; see web.GroupList.Meant
	Complete []web.Choice // suggested filters
}

type markedText struct {
	Text  string
	Wrong bool
}

// invalidTerm describes a term of a search filter that the parser did not recognize.
type invalidTerm struct {
	Text    string // why the term is invalid
	Instead string // the suggested correction, or ""
	Address string // link to the list with that correction
}

// LoadFilterField returns the field for a filter. It names the filter's groups, and notices a text that means a group.
func LoadFilterField(v *web.Visit, typed string, parsed search.Search) FilterField {
	unknown := parsed.Unknown
	if len(parsed.Doubtful) > 0 { // only the server knows whether a device has such a text
		found, err := FindDevices(v, typed, "", 1)
		if err == nil {
			unknown = found.Unknown
		}
		slices.SortStableFunc(unknown, func(a, b search.Unknown) int { return strings.Index(typed, a.Word) - strings.Index(typed, b.Word) })
	}
	all := web.GroupsFor(v, parsed)
	f := newFilterField(all.WithNames(typed), unknown)
	f.Meant.Name = all.Meant(f.Typed)
	query := v.URL.Query()
	query.Set("q", f.Meant.Name)
	query.Del("after")
	f.Meant.Address = "?" + query.Encode()
	return f
}

// newFilterField marks the invalid terms of a filter. For each term for which the parser suggests a
// correction, it adds a link to the corrected filter.
func newFilterField(typed string, unknown []search.Unknown) FilterField {
	f := FilterField{Typed: typed}
	rest := typed
	for _, u := range unknown {
		before, after, found := strings.Cut(rest, u.Word)
		if !found {
			continue
		}
		f.Parts = append(f.Parts, markedText{before, false}, markedText{u.Word, true})
		w := invalidTerm{Text: u.Text, Instead: correctTerm(u)}
		if w.Instead != "" {
			w.Address = web.DevicesURL(strings.Replace(typed, u.Word, w.Instead, 1))
		}
		f.Wrong = append(f.Wrong, w)
		rest = after
	}
	if len(f.Wrong) > 0 {
		f.Parts = append(f.Parts, markedText{rest, false})
	}
	return f
}

// correctTerm applies the parser's suggestion to the key or the value of an invalid term. It returns "" if
// neither replacement gives a valid term.
func correctTerm(u search.Unknown) string {
	key, value, found := strings.Cut(u.Word, ":")
	if u.Suggest == "" || !found {
		return ""
	}
	sign := ""
	if strings.HasPrefix(key, "-") {
		sign = "-"
	}
	for _, word := range []string{sign + u.Suggest + ":" + value, key + ":" + u.Suggest} {
		if s, err := search.Parse(word); err == nil && len(s.Unknown) == 0 &&
			(s.Sorted || len(s.Words) == 1 && s.Words[0].Key != search.Free) {
			return word
		}
	}
	return ""
}

// FilterLimitsMessage is the error message for a search filter that is too long.
var FilterLimitsMessage = fmt.Sprintf(
	"A search filter can have at most %d terms, and can refer to at most %d resources.",
	search.MaxWords, search.MaxResources)
