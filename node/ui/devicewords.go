package ui

import (
	"cmp"
	"slices"
	"strings"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// sentenceOf is the answer that the list begins with: how many, where, and who needs somebody.
func sentenceOf(s filter.Search, count backend.FoundCount, by map[string]int64) string {
	many := words.Count(count.Total, "device")
	if !count.Exact {
		many = "More than " + many
	}
	where := ""
	if g := groupOf(s); g != "" {
		where = " in " + g
	}
	if count.Total == 0 && len(s.Words) > 0 {
		return "No device fits"
	}
	if i := slices.IndexFunc(s.Words, func(w filter.Word) bool { return w.Key == filter.State }); i >= 0 {
		return stated(&s.Words[i], many) + where
	}
	var bad []string
	for _, name := range []string{"late", "lost"} {
		if n := by[name]; n > 0 {
			bad = append(bad, words.Number(n)+" of them "+name)
		}
	}
	inTime := by["awake"] + by["asleep"] + by["alwaysOn"]
	switch {
	case len(bad) == 1 && count.Total == 1:
		return "1 device" + where + ", and it is " + strings.TrimPrefix(bad[0], "1 of them ")
	case len(bad) > 0:
		return many + where + ", " + strings.Replace(strings.Join(bad, ", "), " of them lost", " lost", len(bad)-1)
	case count.Exact && count.Total > 1 && inTime == count.Total:
		return "All " + many + where + " keep their rhythm"
	case by["neverSeen"] == count.Total && count.Total > 1:
		return many + where + ", none of them seen yet"
	case by["neverSeen"] > 0 && count.Total > 1:
		return many + where + ", " + words.Number(by["neverSeen"]) + " of them never seen"
	case inTime > 0 && count.Total > 1:
		return many + where + ", none of them late"
	}
	return many + where
}

// stated is how many devices are what a word says.
func stated(w *filter.Word, many string) string {
	var names []string
	for _, value := range w.Values {
		names = append(names, strings.ToLower(deviceStates[filter.States[value.Place]].Word))
	}
	if w.Not {
		return many + " not " + strings.Join(names, " or ")
	}
	return many + " " + strings.Join(names, " or ")
}

// groupOf is the group that alone is looked for.
func groupOf(s filter.Search) string {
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

// filterField is what was typed, with the words marked that mean nothing.
type filterField struct {
	Typed    string
	Parts    []markedText
	Wrong    []wrongWord
	Complete []choice // filters that somebody may go on to
}

type markedText struct {
	Text  string
	Wrong bool
}

type wrongWord struct {
	Text    string // a sentence
	Instead string // the word that may have been meant, "" for none
	Address string // of the list with it
}

func filterFor(typed string, unknown []filter.Unknown) filterField {
	f := filterField{Typed: typed}
	rest := typed
	for _, u := range unknown {
		before, after, found := strings.Cut(rest, u.Word)
		if !found {
			continue
		}
		f.Parts = append(f.Parts, markedText{before, false}, markedText{u.Word, true})
		w := wrongWord{Text: u.Text, Instead: mended(u)}
		if w.Instead != "" {
			w.Address = devicesAddress("", strings.Replace(typed, u.Word, w.Instead, 1), "")
		}
		f.Wrong, rest = append(f.Wrong, w), after
	}
	if len(f.Wrong) > 0 {
		f.Parts = append(f.Parts, markedText{rest, false})
	}
	return f
}

// mended is a word with what may have been meant in the place of its key or its value.
func mended(u filter.Unknown) string {
	key, value, found := strings.Cut(u.Word, ":")
	if u.Suggest == "" || !found {
		return ""
	}
	sign := ""
	if strings.HasPrefix(key, "-") {
		sign = "-"
	}
	for _, word := range []string{sign + u.Suggest + ":" + value, key + ":" + u.Suggest} {
		if s, err := filter.Parse(word); err == nil && len(s.Unknown) == 0 && len(s.Words) == 1 && s.Words[0].Key != filter.Free {
			return word
		}
	}
	return ""
}

// aloneWord is one of several that together find nothing.
type aloneWord struct {
	Word, Count string
	Address     string // of what it finds alone
	Rest        string // how many there are without it, "" for none
	RestAddress string
}

// mostAlone bounds the words that are looked at one by one.
const mostAlone = 6

// aloneBudget bounds the devices that one page goes through for this, in all its searches.
const aloneBudget = 600_000

func (v *visit) alone(s filter.Search) (list []aloneWord, err error) {
	fleet, err := v.find("", "", 1)
	if err != nil {
		return nil, err
	}
	some := s.Words[:min(len(s.Words), mostAlone)]
	count := func(s filter.Search) (text string, finds bool) {
		if 2*int64(len(some))*fleet.Count.Total > aloneBudget {
			return "not counted", true
		}
		found, failed := v.find(s.String(), "", 1)
		err = cmp.Or(err, failed)
		return words.Count(found.Count.Total, "device"), found.Count.Total > 0
	}
	for i, w := range some {
		one, rest := filter.Search{Words: []filter.Word{w}}, s
		rest.Words = slices.Delete(slices.Clone(s.Words), i, i+1)
		a := aloneWord{Word: one.String(), Count: words.Count(0, "device"), Address: devicesAddress("", one.String(), "")}
		if len(s.Words) > 1 {
			a.Count, _ = count(one)
			if text, finds := count(rest); finds {
				a.Rest, a.RestAddress = text, devicesAddress("", rest.String(), "")
			}
		}
		list = append(list, a)
	}
	return list, err
}

// shared is what most of the late or lost devices have in common, and others have not.
type shared struct {
	Many    string // 412 of the 414 late ones
	What    string // radio cell
	Value   string
	Address string // of these alone
}

// sharedKeys are looked at in this order.
var sharedKeys = []struct {
	key  filter.Key
	what string
}{{filter.Cell, "radio cell"}, {filter.Firmware, "firmware"}, {filter.Hardware, "hardware"}, {filter.Type, "type"}}

const (
	// fewBad is how many late devices may be a coincidence.
	fewBad = 5
	// mostOf and timesMore are what makes a thing shared: so many percent of the bad ones have
	// it, and so many times more of them than of all.
	mostOf, timesMore = 60, 3
)

// shared looks for it where enough devices are late or lost.
func (v *visit) shared(s filter.Search, all backend.Census) (*shared, error) {
	by := all.By[filter.State.String()]
	state := "late"
	if by["lost"] > by["late"] {
		state = "lost"
	}
	if by[state] < fewBad || slices.ContainsFunc(s.Words, func(w filter.Word) bool { return w.Key == filter.State }) {
		return nil, nil
	}
	with := s
	with.Words = append(slices.Clone(s.Words), filter.Word{Key: filter.State, Values: []filter.Value{{Text: state, Place: slices.Index(filter.States, state)}}})
	bad, err := v.census(with)
	if err != nil {
		return nil, err
	}
	return sharedOf(with, state, bad, all), nil
}

func sharedOf(s filter.Search, state string, bad, all backend.Census) *shared {
	for _, k := range sharedKeys {
		var value string
		var n int64
		for v, count := range bad.By[k.key.String()] {
			if c := cmp.Compare(count, n); c > 0 || c == 0 && v < value {
				value, n = v, count
			}
		}
		have := all.By[k.key.String()][value]
		if value == "" || n*100 < bad.Total*mostOf || n*all.Total < timesMore*have*bad.Total {
			continue
		}
		s.Words = append(slices.Clone(s.Words), filter.Word{Key: k.key, Values: []filter.Value{{Text: value}}})
		many := words.Number(n) + " of the " + words.Number(bad.Total) + " " + state + " ones"
		if n == bad.Total {
			many = "All " + words.Number(n) + " " + state + " ones"
		}
		return &shared{Many: many, What: k.what, Value: value, Address: devicesAddress("", s.String(), "")}
	}
	return nil
}
