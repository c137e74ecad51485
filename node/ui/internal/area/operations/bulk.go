package ui

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/internal/front/hazard"
	"dormouse/node/internal/present"
	"dormouse/node/ui/words"
)

func init() {
	pages["bulk"] = page{show: showBulkList}
	pages["bulk/{bulk}"] = page{show: showBulk, actions: map[string]formAction{"cancel": changeAction(cancelBulk), "retry": changeAction(retryBulk)}}
	searchItems.add(menuItem{order: 90, name: "Bulk operations", address: "bulk", needs: access.OperationRead, keywords: "many jobs"})
}

func bulkAddress(id int64) string { return fmt.Sprint(Root, "bulk/", id) }

func bulkPath(v *visit) string {
	return platform.BulkOperationsPath + "/" + url.PathEscape(v.PathValue("bulk"))
}

// bulkRow is a bulk operation as pages show it.
type bulkRow struct {
	*platform.BulkOperation
	Address, Sentence, Who string
	Began                  words.Moment
	Bar                    []bulkBarSegment
}

// bulkBarSegment is a part of the progress bar. X and Width are percentages.
type bulkBarSegment struct{ Kind, X, Width string }

// newBulkRow describes a bulk operation, and draws its bar of successful, failed and waiting
// devices.
func newBulkRow(v *visit, b *platform.BulkOperation) bulkRow {
	r := bulkRow{
		BulkOperation: b, Address: bulkAddress(b.ID), Sentence: bulkSentence(b, v.clock),
		Who: v.shortActor(b.Creator), Began: v.clock.Moment(b.Start.Time),
	}
	p, before := &b.Progress, int64(0)
	share := func(n int64) string { return percent(100 * float64(n) / float64(p.All+b.Details.Skipped)) }
	kinds := []string{"ok", "bad", "sleep"}
	waiting := p.Executing + p.Pending - b.Details.Planned
	for i, n := range []int64{p.Successful, p.Failed, waiting} {
		if n > 0 {
			r.Bar = append(r.Bar, bulkBarSegment{Kind: kinds[i], X: share(before), Width: share(n)})
		}
		before += n
	}
	return r
}

// bulkSentence sums up the progress of a bulk operation in one line.
func bulkSentence(b *platform.BulkOperation, clock words.Clock) string {
	p := &b.Progress
	devices := words.Count(p.All+b.Details.Skipped, "device")
	counts := words.Number(p.Successful) + " of " + devices + " done"
	if p.Failed > 0 {
		counts += ", " + words.Number(p.Failed) + " failed"
	}
	if slices.ContainsFunc(slices.Collect(maps.Keys(b.Details.Reasons)), present.SomeLinesSucceeded) {
		counts += ", although some commands succeeded"
	}
	switch {
	case b.Details.Failure != "":
		return "Stopped: " + counts
	case b.GeneralStatus == platform.BulkCanceled:
		return "Cancelled: " + counts
	case b.Details.Selecting:
		return "Looking up the devices"
	case p.All == 0:
		return "No devices to send the operation to"
	case b.GeneralStatus == platform.BulkScheduled:
		return "Starts " + clock.Stamp(b.Start.Time) + " for " + devices
	case !b.Details.Finished:
		return counts + ", " + words.Number(p.Pending+p.Executing) + " remaining"
	}
	return counts
}

type bulkListPage struct {
	Rows  []bulkRow
	Pager listPager
}

func showBulkList(v *visit) (view, error) {
	list, pager, err := getPagedList[platform.BulkOperation](v, platform.BulkOperationsPath, url.Values{"revert": {"true"}, "withDeleted": {"true"}}, platform.BulkOperationsList)
	p := bulkListPage{Pager: pager}
	for i := range list {
		p.Rows = append(p.Rows, newBulkRow(v, &list[i]))
	}
	return view{template: "bulk-list", title: "Bulk operations", section: "operations", data: p}, err
}

// bulkPage is one bulk operation with its devices.
type bulkPage struct {
	bulkRow
	Source        pageLink // how the devices were selected
	Tabs          []tab
	Reasons       []bulkReason
	Devices       []bulkDeviceRow
	Pager         listPager
	Cancel, Retry *changeForm
	RetryWarnings []string // about its hazardous commands
}

// text returns the commands of the bulk operation, or "" if it has none.
func (p *bulkPage) text() string {
	n, _ := platform.ParsePrototype(p.Prototype) // the API has checked it
	return n.Text
}

type bulkReason struct{ Count, Text string }

type bulkDeviceRow struct {
	Device          pageLink
	State           state
	Says, Operation string
}

// bulkStates holds the look of the devices in a bulk operation that have no operation.
var bulkStates = map[string]state{
	"PLANNED": {"s-never", "idle", "Not started", "The operation for this device has not been created yet"},
	"SKIPPED": {"s-held", "idle", "Skipped", "The bulk operation was cancelled before it reached this device"},
	"REMOVED": {"s-left", "idle", "Removed", "The device or its operation was deleted"},
}

func bulkState(status string) state { return cmp.Or(bulkStates[status], operationStates[status]) }

// showBulk shows a bulk operation, its commonest failure reasons, and one page of its devices.
func showBulk(v *visit) (view, error) {
	b, status := new(platform.BulkOperation), v.URL.Query().Get("status")
	if err := v.get(bulkPath(v), nil, b); err != nil {
		return view{}, err
	}
	if b.Details.Campaign {
		return view{redirect: campaignAddress(b.ID)}, nil
	}
	devices, pager, err := getPagedList[platform.BulkDevice](v, bulkPath(v)+"/devices", url.Values{"status": {status}}, "devices")
	p := &bulkPage{bulkRow: newBulkRow(v, b), Source: bulkSource(v, b), Tabs: bulkTabs(b, status), Pager: pager}
	for _, d := range devices {
		row := bulkDeviceRow{pageLink{Name: "Device " + d.ID}, bulkState(d.Status), cmp.Or(d.Failure, d.Waiting, strings.ReplaceAll(d.Result, "\n", " · "), bulkStates[d.Status].Means), d.Operation}
		if d.Name != "" {
			row.Device = pageLink{d.Name, deviceAddress(d.ID, "")}
		}
		p.Devices = append(p.Devices, row)
	}
	reasons := b.Details.Reasons
	commonestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(reasons[b], reasons[a]), cmp.Compare(a, b)) }
	for _, text := range slices.SortedFunc(maps.Keys(reasons), commonestFirst) {
		p.Reasons = append(p.Reasons, bulkReason{words.Number(reasons[text]), cmp.Or(text, "No reason was reported")})
	}
	if v.can(access.OperationCreate) && !b.Details.Finished && b.Status != platform.BulkDeleted {
		p.Cancel = v.newChangeForm("cancel", "Cancel the rest", "danger")
	}
	stoppedEarly := b.Details.Failure != "" && b.Details.Skipped > 0
	if v.can(access.OperationCreate) && (b.Progress.Failed > 0 || stoppedEarly) {
		// The key makes repeated clicks retry the same failures only once.
		p.RetryWarnings = hazard.Warnings(p.text(), hazard.Interrupts)
		p.Retry = v.newChangeForm("retry", "Try the failed ones again", "", hiddenInput("once", fmt.Sprint("retry-", b.ID, "-", b.Progress.Failed)))
	}
	return view{template: "bulk", title: p.Sentence, section: "operations", data: p}, err
}

// bulkSource says how the devices of a bulk operation were selected, with a link if there is a page
// for that.
func bulkSource(v *visit, b *platform.BulkOperation) pageLink {
	switch {
	case b.Filter == platform.AllDevices:
		return pageLink{"all devices", devicesAddress("")}
	case b.Filter != "":
		return pageLink{b.Filter, devicesAddress(b.Filter)}
	case b.FailedParent != 0:
		return pageLink{fmt.Sprint("the devices that failed in bulk operation ", b.FailedParent), bulkAddress(b.FailedParent)}
	case b.Replaces != 0:
		return pageLink{fmt.Sprint("the remaining devices of bulk operation ", b.Replaces), bulkAddress(b.Replaces)}
	case b.Group != "":
		var group struct{ Name string }
		_ = v.get(platform.ObjectsPath+"/"+b.Group, url.Values{"withChildren": {"false"}}, &group) // the group may have been deleted
		return pageLink{Name: "the group " + cmp.Or(group.Name, b.Group)}
	}
	return pageLink{Name: "selected individually"}
}

// bulkTabs returns a tab for each status that has devices, and for the chosen one.
func bulkTabs(b *platform.BulkOperation, chosen string) []tab {
	p, d := &b.Progress, &b.Details
	list := []tab{{Name: "All", Address: bulkAddress(b.ID), Count: words.Number(p.All + d.Skipped + d.Removed), Here: chosen == ""}}
	for _, s := range []struct {
		status string
		n      int64
	}{
		{"SUCCESSFUL", p.Successful}, {"FAILED", p.Failed}, {"EXECUTING", p.Executing}, {"PENDING", p.Pending - d.Planned},
		{"PLANNED", d.Planned}, {"SKIPPED", d.Skipped}, {"REMOVED", d.Removed},
	} {
		if s.n > 0 || s.status == chosen {
			list = append(list, tab{Name: bulkState(s.status).Word, Address: bulkAddress(b.ID) + "?status=" + s.status, Count: words.Number(s.n), Here: s.status == chosen})
		}
	}
	return list
}

func cancelBulk(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: bulkPath(v), next: v.URL.EscapedPath()}, nil
}

func retryBulk(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPost, path: platform.BulkOperationsPath, body: map[string]any{"failedParentId": v.PathValue("bulk")}, onAnswer: createdBulkAddress}, nil
}
