package ui

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/ui/words"
)

// autoObserved is the API's status of a resource that its device type marks with autoObserve.
type autoObserved struct {
	Path, State, Text string
	NextTry           time.Time
}

// failed reports whether the server tried to observe the resource and could not.
func (a *autoObserved) failed() bool { return a.State == "REFUSED" || a.State == "NO_ROOM" }

func (a *autoObserved) describe(c words.Clock) phrase {
	if a.NextTry.After(c.Now) {
		return phrase{a.Text + " The next attempt will not be made before ", c.Moment(a.NextTry), asTime, "."}
	}
	return phrase{Before: a.Text}
}

// autoObserveStatus returns the status line of an automatically observed resource, or nil if the
// path is none.
func autoObserveStatus(all []autoObserved, p lwm2m.Path, c words.Clock) *rowStatus {
	path := p.String()
	i := slices.IndexFunc(all, func(a autoObserved) bool { return a.Path == path })
	if i < 0 {
		return nil
	}
	line := &rowStatus{Icon: "watch", Says: all[i].describe(c)}
	if all[i].failed() || all[i].State == "QUIET" {
		line.Icon, line.Kind = "s-late", "late"
	}
	return line
}

// observeFailure lists the resources of a device that cannot be observed for one cause.
type observeFailure struct {
	Says  phrase
	Paths []treeItem
	More  int
}

// maxObserveFailurePaths limits the paths that the page names for one cause.
const maxObserveFailurePaths = 12

// groupObserveFailures groups the resources that could not be observed by their cause.
func groupObserveFailures(all []autoObserved, device string, c words.Clock) (list []observeFailure) {
	indexByCause := map[string]int{}
	for i := range all {
		a := &all[i]
		p, err := lwm2m.ParsePath(a.Path)
		if err != nil || !a.failed() {
			continue
		}
		if _, known := indexByCause[a.Text]; !known {
			indexByCause[a.Text] = len(list)
			list = append(list, observeFailure{Says: a.describe(c)})
		}
		group := &list[indexByCause[a.Text]]
		if len(group.Paths) < maxObserveFailurePaths {
			group.Paths = append(group.Paths, treeItem{Path: a.Path, Address: deviceAddress(device, "o"+p.Parent().String())})
		} else {
			group.More++
		}
	}
	return list
}
