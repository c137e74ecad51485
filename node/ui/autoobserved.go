package ui

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/ui/words"
)

// autoObserved is what the API says of a resource that its type marks autoObserve.
type autoObserved struct {
	Path, State, Text string
	NextTry           time.Time
}

// failed reports that the device does not observe the resource, though it was asked.
func (a *autoObserved) failed() bool { return a.State == "REFUSED" || a.State == "NO_ROOM" }

func (a *autoObserved) says(c words.Clock) phrase {
	if a.NextTry.After(c.Now) {
		return phrase{a.Text + " The next try is not before ", c.Moment(a.NextTry), asTime, "."}
	}
	return phrase{Before: a.Text}
}

// markedAt is the line of a resource that says how it is observed, nil if it is not marked.
func markedAt(all []autoObserved, p lwm2m.Path, c words.Clock) *shownFate {
	path := p.String()
	i := slices.IndexFunc(all, func(a autoObserved) bool { return a.Path == path })
	if i < 0 {
		return nil
	}
	line := &shownFate{Icon: "watch", Says: all[i].says(c)}
	if all[i].failed() {
		line.Icon, line.Kind = "s-late", "late"
	}
	return line
}

// unobserved are the marked resources of a device that are not observed for one cause.
type unobserved struct {
	Says  phrase
	Paths []treeItem
	More  int
}

// maxUnobserved is how many paths a page names for a cause.
const maxUnobserved = 12

func unobservedOf(all []autoObserved, device string, c words.Clock) (list []unobserved) {
	causes := map[string]int{}
	for i := range all {
		a := &all[i]
		p, err := lwm2m.ParsePath(a.Path)
		if err != nil || !a.failed() {
			continue
		}
		if _, known := causes[a.Text]; !known {
			causes[a.Text], list = len(list), append(list, unobserved{Says: a.says(c)})
		}
		if u := &list[causes[a.Text]]; len(u.Paths) < maxUnobserved {
			u.Paths = append(u.Paths, treeItem{Path: a.Path, Address: deviceAddress(device, "o"+p.Parent().String())})
		} else {
			u.More++
		}
	}
	return list
}
