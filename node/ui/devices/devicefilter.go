package devices

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// describeDevices returns the start of a heading, such as "3 devices" or "At least 3 devices".
func describeDevices(n int64, isExact bool) string {
	if isExact {
		return words.Count(n, "device")
	}
	return "At least " + words.Count(n, "device")
}

// deviceListHeadline returns the heading of the device list: how many devices match, in which
// group, and how many are late or lost.
func deviceListHeadline(s search.Search, count api.FoundCount, by map[string]map[string]int64) string {
	byState := by[search.State.String()]
	alarmed := fleetview.DescribeAlarmedDevices(by[api.WorstAlarm], " of them")
	devices := describeDevices(count.Total, count.Exact)
	where := ""
	if g := fleetview.SelectedGroup(s); g != "" {
		where = " in " + g
	}
	if count.Total == 0 && !count.Exact {
		return "No devices have been found so far"
	}
	if count.Total == 0 && len(s.Words) > 0 {
		return "No matching devices"
	}
	if i := slices.IndexFunc(s.Words, func(w search.Word) bool { return w.Key == search.State }); i >= 0 {
		return describeStateFilter(&s.Words[i], devices) + where
	}
	late := byState["late"]
	lost := byState["lost"]
	problem := "late"
	if late == 0 {
		problem = "lost"
	}
	inTime := byState["awake"] + byState["asleep"] + byState["alwaysOn"]
	switch {
	case late > 0 && lost > 0:
		return devices + where + ", " + words.Number(late) + " of them late, " + words.Number(lost) + " lost"
	case late+lost == 1 && count.Total == 1:
		return "1 device" + where + ", and it is " + problem
	case late+lost > 0:
		return devices + where + ", " + words.Number(late+lost) + " of them " + problem
	case byState["notResponding"] == 1 && count.Total == 1:
		return "1 device" + where + ", and it is not responding"
	case byState["notResponding"] > 0:
		return devices + where + ", " + words.Number(byState["notResponding"]) + " of them not responding"
	case alarmed != "" && count.Total == 1:
		return "1 device" + where + ", and it has an open alarm"
	case alarmed != "":
		return devices + where + ", " + alarmed
	case count.Exact && count.Total > 1 && inTime == count.Total:
		return "All " + devices + where + " are on time"
	case byState["neverSeen"] == count.Total && count.Total > 1:
		return devices + where + ", none of them seen yet"
	case byState["neverSeen"] > 0 && count.Total > 1:
		return devices + where + ", " + words.Number(byState["neverSeen"]) + " of them never seen"
	case inTime > 0 && count.Total > 1:
		return devices + where + ", none of them late"
	}
	return devices + where
}

// describeStateFilter appends the states of a filter word to a count, as in "3 devices late or
// lost".
func describeStateFilter(w *search.Word, many string) string {
	var names []string
	for _, value := range w.Values {
		names = append(names, strings.ToLower(web.DeviceLooks[search.StateValues[value.Place]].Word))
	}
	if w.Not {
		return many + " not " + strings.Join(names, " or ")
	}
	return many + " " + strings.Join(names, " or ")
}

// wordMatches says how many devices match one filter term on its own, and how many match all the other terms.
type wordMatches struct {
	Word, Count string
	Address     string // link to the devices that match this word alone
	Rest        string // how many devices match the other words, or "" for none
	RestAddress string
}

// maxWordsToExplain limits the filter words that are counted one by one.
const maxWordsToExplain = 6

// maxDevicesToExplain limits the devices that all those counts together may read.
const maxDevicesToExplain = 600_000

// explainEmptyResult helps when a filter finds nothing. For each word it counts the devices that
// match that word alone, and those that match all other words.
func explainEmptyResult(v *web.Visit, s search.Search) (list []wordMatches, err error) {
	fleet, err := fleetview.FindDevices(v, "", "", 1)
	if err != nil {
		return nil, err
	}
	explained := s.Words[:min(len(s.Words), maxWordsToExplain)]
	count := func(s search.Search) (text string, hasMatches bool) {
		if 2*int64(len(explained))*fleet.Count.Total > maxDevicesToExplain { // each word takes two searches
			return "not counted", true
		}
		found, failed := fleetview.FindDevices(v, s.String(), "", 1)
		err = cmp.Or(err, failed)
		return words.Count(found.Count.Total, "device"), found.Count.Total > 0
	}
	for i, w := range explained {
		one := search.Search{Words: []search.Word{w}}
		rest := s
		rest.Words = slices.Delete(slices.Clone(s.Words), i, i+1)
		matches := wordMatches{
			Word: fleetview.NameGroups(v, one.String()), Count: words.Count(0, "device"), Address: web.DevicesURL(one.String()),
		}
		if len(s.Words) > 1 {
			matches.Count, _ = count(one)
			if text, hasMatches := count(rest); hasMatches {
				matches.Rest = text
				matches.RestAddress = web.DevicesURL(rest.String())
			}
		}
		list = append(list, matches)
	}
	return list, err
}

// commonTrait is a value, such as a radio cell, that most late or lost devices have and few others
// do.
type commonTrait struct {
	Many    string // such as "412 of the 414 late ones"
	What    string // such as "radio cell"
	Value   string
	Address string // link to the list of these devices
}

// traitKeys lists the traits in the order in which they are checked.
var traitKeys = []struct {
	key  search.Key
	what string
}{{search.Cell, "radio cell"}, {search.Firmware, "firmware"}, {search.Hardware, "hardware"}, {search.Type, "type"}}

const (
	// minDevicesForTrait is the least number of late or lost devices in which a common trait is
	// looked for.
	minDevicesForTrait = 5
	// minTraitPercent of the late or lost devices must have a trait. It must also be minTraitFactor
	// times as frequent among them as among all devices.
	minTraitPercent, minTraitFactor = 60, 3
)

// loadCommonTrait looks for a trait of the late or the lost devices, whichever are more. It returns
// nil if they are few, if the search already selects a state, or if no trait stands out.
func loadCommonTrait(v *web.Visit, s search.Search, all api.Census) (*commonTrait, error) {
	byState := all.By[search.State.String()]
	state := "late"
	if byState["lost"] > byState["late"] {
		state = "lost"
	}
	if byState[state] < minDevicesForTrait ||
		slices.ContainsFunc(s.Words, func(w search.Word) bool { return w.Key == search.State }) {
		return nil, nil
	}
	narrowed := s
	narrowed.Words = append(slices.Clone(s.Words), search.Word{
		Key: search.State, Values: []search.Value{{Text: state, Place: slices.Index(search.States, state)}},
	})
	bad, err := fleetview.CountDevices(v, narrowed)
	if err != nil {
		return nil, err
	}
	return findCommonTrait(narrowed, state, bad, all), nil
}

// findCommonTrait compares the counts of the late or lost devices with those of all devices. It
// returns the first trait that stands out, or nil.
func findCommonTrait(s search.Search, state string, bad, all api.Census) *commonTrait {
	for _, k := range traitKeys {
		var value string // the commonest value among the late or lost devices
		var n int64      // how many of them have it
		for v, count := range bad.By[k.key.String()] {
			if c := cmp.Compare(count, n); c > 0 || c == 0 && v < value {
				value = v
				n = count
			}
		}
		amongAll := all.By[k.key.String()][value]
		mostHaveIt := n*100 >= bad.Total*minTraitPercent
		standsOut := n*all.Total >= minTraitFactor*amongAll*bad.Total
		if value == "" || !mostHaveIt || !standsOut {
			continue
		}
		s.Words = append(slices.Clone(s.Words), search.Word{Key: k.key, Values: []search.Value{{Text: value}}})
		many := words.Number(n) + " of the " + words.Number(bad.Total) + " " + state + " devices"
		if n == bad.Total {
			many = "All " + words.Number(n) + " " + state + " ones"
		}
		return &commonTrait{Many: many, What: k.what, Value: value, Address: web.DevicesURL(s.String())}
	}
	return nil
}

// countLackingValues counts, for each resource that the filter tests, the devices that have no value for that
// resource. It counts only devices that match the filter's other terms, which do not test resource values.
func countLackingValues(v *web.Visit, s search.Search) (list []web.Link, err error) {
	for _, path := range s.Resources() {
		lacking := fleetview.WithoutKey(s, search.LastValue)
		lacking.Words = append(lacking.Words, search.Word{
			Key: search.LastValue, Path: path, Not: true, Values: []search.Value{{Open: true}},
		})
		if lacking.String() == s.String() {
			continue
		}
		c, err := fleetview.CountDevices(v, lacking)
		if err != nil {
			return nil, err
		}
		if c.Total > 0 {
			text := words.Count(c.Total, "device") + human.OneOrMany(c.Total, " has", " have") + " no value for " +
				path.String()
			list = append(list, web.Link{Name: text, Address: web.DevicesURL(lacking.String())})
		}
	}
	return list, nil
}
