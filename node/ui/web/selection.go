package web

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

// A field with the attribute data-selection holds a search filter. An [Input] of the type "selection" is such a field. The
// script selection.js shows its terms as chips, and asks the two addresses below what they mean and how they could go on.
// The form still posts the filter as plain text, so the server reads a selection in the same way with and without the script.

const (
	selectionPath      = Root + "choices/selection"
	termChoicesPath    = Root + "choices/terms"
	selectionAttribute = "data-selection"
)

// filterTerm matches one term of a search filter as it was typed, which the result of search.Parse does not retain.
// selection.js has the same expression.
var filterTerm = regexp.MustCompile(`(?:"[^"]*"?|[^"\t-\r\x85\p{Z}])+`)

func splitTerms(filter string) []string { return filterTerm.FindAllString(filter, -1) }

// parseTerm returns the condition of one term. It reports false for an invalid term and for a sort order.
func parseTerm(term string) (search.Word, bool) {
	parsed, _ := search.Parse(term) // a term that exceeds the limits has no condition
	if len(parsed.Words) != 1 {
		return search.Word{}, false
	}
	return parsed.Words[0], true
}

func formatTerm(w search.Word) string { return (&search.Search{Words: []search.Word{w}}).String() }

// keyLabels holds the page's words for the keys of a filter. A chip shows a term with any other key as it was typed.
var keyLabels = map[search.Key]string{
	search.Group: "Group", search.State: "State", search.Hardware: "Model", search.Firmware: "Firmware", search.Type: "Type",
	search.Cell: "Radio cell",
}

// chip describes one term of a selection.
type chip struct {
	Label   string `json:"label"`
	Invalid bool   `json:"invalid,omitempty"`
}

// selectionSummary says what a selection means.
type selectionSummary struct {
	Chips map[string]chip `json:"chips"`           // by the term as it was typed
	Count string          `json:"count,omitempty"` // "" if the devices cannot be counted
	Note  string          `json:"note,omitempty"`
	Meant string          `json:"meant,omitempty"` // see GroupList.Meant
}

// sendSelection describes the filter in the parameter q. The parameter includeUnknown asks for the count of an action.
func sendSelection(v *Visit, w http.ResponseWriter) error {
	v, cancel := WithTimeout(v, PageTimeout)
	defer cancel()
	filter := v.FormValue("q")
	parsed, err := search.Parse(filter)
	if err != nil {
		return sendJSON(w, selectionSummary{Note: "The selection has too many terms."})
	}
	all := GroupsFor(v, parsed)
	summary := selectionSummary{Chips: map[string]chip{}, Meant: all.Meant(filter)}
	for _, term := range splitTerms(filter) {
		summary.Chips[term] = newChip(all, term)
	}
	if len(parsed.Unknown) > 0 {
		summary.Note = parsed.Unknown[0].Text
	} else {
		summary.Count, summary.Note = countSelected(v, filter)
	}
	return sendJSON(w, summary)
}

func findSelected(v *Visit, filter string) (found api.Found, err error) {
	query := NonEmptyQuery("q", filter, "pageSize", "1", "includeUnknown", v.FormValue("includeUnknown"))
	err = v.Get(platform.DevicesPath, query, &found)
	return found, err
}

// countSelected returns the number of matching devices in words, and what the user should know about it.
func countSelected(v *Visit, filter string) (count, note string) {
	found, err := findSelected(v, filter)
	if err != nil {
		return "", "The devices cannot be counted. " + AsError(err).Message
	}
	count = words.Count(found.Count.Total, "device")
	if !found.Count.Exact {
		count = "at least " + count
	}
	if len(found.Unknown) > 0 {
		return count, found.Unknown[0].Text
	}
	return count, found.SparedNote()
}

// DescribeSelection puts a search filter into the words of its chips, such as "Group: Old Town · State: Late".
func DescribeSelection(v *Visit, filter string) string {
	parsed, _ := search.Parse(filter) // a filter that exceeds the limits has no groups
	var all GroupList
	if slices.ContainsFunc(parsed.GroupValues(), func(value search.Value) bool { return value.GroupID() != 0 }) {
		all = loadGroupList(v)
	}
	var labels []string
	for _, term := range splitTerms(filter) {
		labels = append(labels, newChip(all, term).Label)
	}
	return strings.Join(labels, " · ")
}

func newChip(all GroupList, term string) chip {
	parsed, _ := search.Parse(term) // the whole filter is within the limits
	w, isCondition := parseTerm(term)
	key := cmp.Or(keyLabels[w.Key], w.Attribute)
	if term == platform.AllDevices {
		return chip{Label: "All devices"}
	}
	if !isCondition || key == "" {
		return chip{Label: term, Invalid: len(parsed.Unknown) > 0}
	}
	var values []string
	for _, value := range w.Values {
		if value.Op != search.Equal || value.Open {
			return chip{Label: term}
		}
		values = append(values, valueLabel(all, w.Key, value))
	}
	if w.Not {
		return chip{Label: key + ": not " + strings.Join(values, ", nor ")}
	}
	return chip{Label: key + ": " + strings.Join(values, " or ")}
}

func valueLabel(all GroupList, key search.Key, value search.Value) string {
	switch key {
	case search.State:
		return cmp.Or(DeviceLooks[value.Text].Word, value.Text)
	case search.Group:
		return cmp.Or(all.byID(value.GroupID().String()).Path, value.Text)
	}
	return value.Text
}

// groupAdvice returns a sentence for a rejected form whose selection seems to mean a group, or "".
func (f *htmlForm) groupAdvice(v *Visit) string {
	at := slices.IndexFunc(f.controls, func(c *control) bool { return c.has(selectionAttribute) })
	if at < 0 {
		return ""
	}
	filter := v.PostForm.Get(f.controls[at].name)
	parsed, _ := search.Parse(filter) // a filter that exceeds the limits has no terms
	meant := GroupsFor(v, parsed).Meant(filter)
	if meant == "" {
		return ""
	}
	return " If you mean the group, write: " + meant
}
