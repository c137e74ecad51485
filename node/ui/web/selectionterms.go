package web

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

const (
	// maxMixedTerms limits the suggestions of each kind while the user has not typed a key.
	maxMixedTerms = 5
	// attributeSample is the number of devices from which the suggested attributes are taken.
	attributeSample = 50
)

// countedKeys lists the keys whose values are suggested from the fleet's counts.
var countedKeys = []search.Key{search.State, search.Hardware, search.Firmware, search.Type, search.Cell}

// candidate is a term that could be suggested.
type candidate struct {
	key    string // as it is typed, such as hw or attr.street
	kind   string // the page's word for the key
	term   string // "" if the candidate is only a key, whose value the user has yet to choose
	name   string
	detail string
}

// termChoice is one suggestion of selection.js.
type termChoice struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Detail string `json:"detail,omitempty"`
	// Filter and Text are the chips and the typed text of the control once the suggestion has been chosen.
	Filter string `json:"filter"`
	Text   string `json:"text,omitempty"`
}

// unfinished is one way to read the typed text: as finished terms, and the beginning of one more.
type unfinished struct {
	before     []string
	not        bool
	key, value string
}

// readings returns the ways to read the text that follows the chips, with the longest unfinished term first.
func readings(chips, text string) (all []unfinished) {
	typed := splitTerms(text)
	if len(typed) == 0 {
		return []unfinished{{before: splitTerms(chips)}}
	}
	for i := range typed {
		if strings.Contains(strings.Join(typed[i+1:], ""), ":") {
			continue
		}
		u := unfinished{before: append(splitTerms(chips), typed[:i]...)}
		u.value, u.not = strings.CutPrefix(strings.Join(typed[i:], " "), "-")
		key, value, hasKey := strings.Cut(u.value, ":")
		if hasKey {
			u.key, u.value = key, value
		}
		u.value = strings.ReplaceAll(u.value, `"`, "")
		all = append(all, u)
	}
	return all
}

// sendTermChoices suggests how the text in the parameter text could go on, after the chips in the parameter q. With the
// parameter required, an empty field also gets the term for all devices.
func sendTermChoices(v *Visit, w http.ResponseWriter) error {
	v, cancel := WithTimeout(v, SidebarTimeout) // a slow source of suggestions is left out
	defer cancel()
	chips, text := v.FormValue("q"), v.FormValue("text")
	if len(chips)+len(text) > search.MaxLength {
		return sendJSON(w, []termChoice{})
	}
	ways := readings(chips, text)
	all := loadGroupList(v)
	candidates := slices.Concat(groupCandidates(all), countedCandidates(v), attributeCandidates(v, ways[0]))
	choices := []termChoice{}
	if v.FormValue("required") != "" && chips+text == "" {
		choices = append(choices, termChoice{Name: "All devices", Filter: platform.AllDevices})
	}
	for _, u := range ways {
		matches := u.choices(all, candidates)
		if len(matches) > 0 {
			return sendJSON(w, append(choices, matches...))
		}
	}
	return sendJSON(w, choices)
}

func groupCandidates(all GroupList) (list []candidate) {
	for _, g := range all {
		list = append(list, candidate{key: search.Group.String(), kind: keyLabels[search.Group], term: GroupFilter(g.ID), name: g.Path})
	}
	// Districts come before their streets.
	slices.SortStableFunc(list, func(a, b candidate) int { return strings.Count(a.name, "/") - strings.Count(b.name, "/") })
	return list
}

// countedCandidates returns the states, models and so on of the user's devices, the most frequent ones first.
func countedCandidates(v *Visit) (list []candidate) {
	var census api.Census
	_ = v.Get(platform.DevicesPath+"/count", nil, &census) // the other suggestions are still useful
	for _, key := range countedKeys {
		counts := census.By[key.String()]
		byCount := func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) }
		for _, text := range slices.SortedFunc(maps.Keys(counts), byCount) {
			list = append(list, candidate{
				key: key.String(), kind: keyLabels[key], term: key.String() + ":" + search.Quote(text),
				name: valueLabel(nil, key, search.Value{Text: text}), detail: words.Count(counts[text], "device"),
			})
		}
	}
	return list
}

// attributeCandidates returns the attributes of a sample of the devices that have the typed value. While nothing has been
// typed, it returns only the names of attributes.
func attributeCandidates(v *Visit, u unfinished) (list []candidate) {
	_, isNamed := attributes.CutPrefix(u.key)
	if u.key != "" && u.key != search.Attribute.String() && !isNamed {
		return nil
	}
	filter := search.Attribute.String() + ":" + search.Quote(u.value)
	if u.value == "" {
		filter = cmp.Or(u.key, search.Attribute.String()) + ":*"
	}
	var found api.Found
	query := NonEmptyQuery("q", filter+" sort:id", "pageSize", strconv.Itoa(attributeSample), "withAttributes", "true")
	_ = v.Get(platform.DevicesPath, query, &found) // the other suggestions are still useful
	for i := range found.Devices {
		for name, value := range found.Devices[i].Attributes {
			c := candidate{key: attributes.Prefix + name, kind: "Attribute", name: name + " …"}
			if isNamed || u.value != "" {
				c.kind, c.name, c.term = name, value, c.key+":"+search.Quote(value)
			}
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.name, b.name)) })
	return slices.Compact(list)
}

// matches reports whether a candidate completes the unfinished term.
func (u unfinished) matches(c candidate) bool {
	if u.key == "" {
		return containsFold(c.name, u.value) || strings.EqualFold(c.kind, u.value) || strings.EqualFold(c.key, u.value)
	}
	family, _, _ := strings.Cut(c.key, ".")
	isOfKey := strings.EqualFold(c.key, u.key) || strings.EqualFold(family, u.key) || strings.EqualFold(c.kind, u.key)
	return isOfKey && containsFold(strings.ReplaceAll(c.name, " ", ""), strings.ReplaceAll(u.value, " ", ""))
}

// choices returns the candidates that complete the unfinished term. An exact match comes first.
func (u unfinished) choices(all GroupList, candidates []candidate) (list []termChoice) {
	var exact, partial []candidate
	for _, c := range candidates {
		if u.matches(c) && strings.HasSuffix(strings.ToLower("/"+c.name), strings.ToLower("/"+u.value)) {
			exact = append(exact, c)
		} else if u.matches(c) {
			partial = append(partial, c)
		}
	}
	matches := append(exact, partial...)
	left := map[string]int{} // by kind
	for _, c := range matches {
		left[c.kind]++
	}
	shown := map[string]int{}
	for _, c := range matches {
		hasRoom := len(list) < maxSuggestions && (u.key != "" || shown[c.kind] < maxMixedTerms)
		switch {
		case hasRoom:
			list = append(list, u.choose(all, c))
			shown[c.kind]++
			left[c.kind]--
		case shown[c.kind] > 0 && left[c.kind] > 0:
			list = append(list, u.more(c, left[c.kind]))
			left[c.kind] = 0
		}
	}
	return list
}

// more returns the suggestion that stands for the omitted candidates of one kind. It narrows the list to that kind.
func (u unfinished) more(first candidate, count int) termChoice {
	key := first.key
	if first.term == "" {
		key = search.Attribute.String()
	}
	choice := u.choose(nil, candidate{key: key, kind: first.kind, name: words.Number(int64(count)) + " more …"})
	choice.Text += u.value
	if u.key != "" {
		choice.Detail = "Type to narrow the list"
	}
	return choice
}

func (u unfinished) choose(all GroupList, c candidate) termChoice {
	choice := termChoice{Kind: c.kind, Name: c.name, Detail: c.detail, Filter: strings.Join(u.before, " ")}
	sign := ""
	if u.not {
		sign = "-"
	}
	if c.term == "" {
		choice.Text = sign + c.key + ":"
	} else {
		choice.Filter = withTerm(u.before, sign+all.WithNames(c.term))
	}
	return choice
}

// withTerm adds a term to a filter. A second value for the same key becomes an alternative, because somebody who chooses
// two districts means the devices of both.
func withTerm(terms []string, term string) string {
	terms = slices.DeleteFunc(slices.Clone(terms), func(t string) bool { return t == platform.AllDevices })
	added, isValid := parseTerm(term)
	for i := range terms {
		w, isCondition := parseTerm(terms[i])
		if !isValid || !isCondition || w.Key != added.Key || w.Attribute != added.Attribute || w.Not != added.Not ||
			slices.ContainsFunc(w.Values, func(value search.Value) bool { return value.Op != search.Equal }) {
			continue
		}
		isAdded := func(value search.Value) bool { return value.Text == added.Values[0].Text && !value.Open }
		w.Values = append(slices.DeleteFunc(w.Values, isAdded), added.Values...)
		terms[i] = formatTerm(w)
		return strings.Join(terms, " ")
	}
	return strings.Join(append(terms, term), " ")
}
