package objectview

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/api"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

func describeAutoObserved(a *api.AutoObserved, c words.Clock) web.Phrase {
	nextTry, _ := time.Parse(time.RFC3339, a.NextTry) // zero if no attempt is planned
	if nextTry.After(c.Now) {
		return web.Phrase{
			Before: a.Text + " The next attempt will not be made before ", At: c.Moment(nextTry), As: web.AsTime,
			After: ".",
		}
	}
	return web.Phrase{Before: a.Text}
}

// AutoObserveStatus returns the status line of an automatically observed resource, or nil if the path is not
// observed automatically.
func AutoObserveStatus(all []api.AutoObserved, p lwm2m.Path, c words.Clock) *operationview.RowStatus {
	path := p.String()
	i := slices.IndexFunc(all, func(a api.AutoObserved) bool { return a.Path == path })
	if i < 0 {
		return nil
	}
	line := &operationview.RowStatus{Icon: "watch", Says: describeAutoObserved(&all[i], c)}
	if all[i].Failed() || all[i].State == "QUIET" {
		line.Icon = "s-late"
		line.Kind = "late"
	}
	return line
}

// ObserveFailure lists the resources of a device that cannot be observed for one cause.
type ObserveFailure struct {
	Says  web.Phrase
	Paths []TreeItem
	More  int
}

// maxObserveFailurePaths limits the paths that the page names for one cause.
const maxObserveFailurePaths = 12

// GroupObserveFailures groups the resources that could not be observed by their cause.
func GroupObserveFailures(all []api.AutoObserved, device string, c words.Clock) (list []ObserveFailure) {
	indexByCause := map[string]int{}
	for i := range all {
		a := &all[i]
		p, err := lwm2m.ParsePath(a.Path)
		if err != nil || !a.Failed() {
			continue
		}
		if _, known := indexByCause[a.Text]; !known {
			indexByCause[a.Text] = len(list)
			list = append(list, ObserveFailure{Says: describeAutoObserved(a, c)})
		}
		group := &list[indexByCause[a.Text]]
		if len(group.Paths) < maxObserveFailurePaths {
			group.Paths = append(group.Paths, TreeItem{
				Path: a.Path, Address: web.DeviceURL(device, "o"+p.Parent().String()),
			})
		} else {
			group.More++
		}
	}
	return list
}

// TreeItem is a link to an instance that the device registered, or to an object without instances.
type TreeItem struct {
	Name, Path, Address string
	Here                bool
}
