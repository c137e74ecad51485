package operations

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

func bulkPath(v *web.Visit) string {
	return platform.BulkOperationsPath + "/" + url.PathEscape(v.PathValue("bulk"))
}

// bulkRow is a bulk operation as pages show it.
type bulkRow struct {
	*platform.BulkOperation
	Address, Sentence, Who string
	Began                  words.Moment
	Bar                    []web.BarSegment
}

// newBulkRow describes a bulk operation, and draws its bar of successful, failed and waiting
// devices.
func newBulkRow(v *web.Visit, b *platform.BulkOperation) bulkRow {
	r := bulkRow{
		BulkOperation: b, Address: web.BulkURL(b.ID), Sentence: bulkSentence(b, v.Clock),
		Who: v.ShortActor(b.Creator), Began: v.Clock.Moment(b.Start.Time),
	}
	p := &b.Progress
	before := int64(0)
	share := func(n int64) string { return web.BarPercent(100 * float64(n) / float64(p.All+b.Details.Skipped)) }
	kinds := []string{"ok", "bad", "sleep"}
	waiting := p.Executing + p.Pending - b.Details.Planned
	for i, n := range []int64{p.Successful, p.Failed, waiting} {
		if n > 0 {
			r.Bar = append(r.Bar, web.BarSegment{Kind: kinds[i], X: share(before), Width: share(n)})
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
	if b.Details.LinesSucceeded || slices.ContainsFunc(slices.Collect(maps.Keys(b.Details.Reasons)), msgcode.ListsSucceededLines) {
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
	Pager web.Pager
}

func showBulkList(v *web.Visit) (web.View, error) {
	list, pager, err := web.LoadPagedList[platform.BulkOperation](v, platform.BulkOperationsPath,
		url.Values{"revert": {"true"}, "withDeleted": {"true"}}, platform.BulkOperationsList)
	p := bulkListPage{Pager: pager}
	for i := range list {
		p.Rows = append(p.Rows, newBulkRow(v, &list[i]))
	}
	return web.View{Template: "bulk-list", Title: "Bulk operations", Section: "operations", Data: p}, err
}

// bulkPage is one bulk operation with its devices.
type bulkPage struct {
	bulkRow
	Source        web.Link // how the devices were selected
	Tabs          []web.Tab
	Reasons       []bulkReason
	Results       *bulkResults
	Cancel, Retry *web.ChangeForm
	Expiry        string   // empty if the operations do not expire
	RetryWarnings []string // warnings about the hazardous commands that a retry would send
}

// text returns the commands of the bulk operation, or "" if it has none.
func (p *bulkPage) text() string {
	n, _ := platform.ParsePrototype(p.Prototype) // the API has checked it
	return n.Text
}

type bulkReason struct{ Count, Text string }

// bulkStates holds the icon and label for each status of a device that has no operation in a bulk operation.
var bulkStates = map[string]web.Look{
	"PLANNED": {
		Icon:  "s-never",
		Kind:  "idle",
		Word:  "Not started",
		Means: "The operation for this device has not been created yet",
	},
	"SKIPPED": {
		Icon:  "s-held",
		Kind:  "idle",
		Word:  "Skipped",
		Means: "The bulk operation has left this device out, or was cancelled before it reached the device",
	},
	"REMOVED": {Icon: "s-left", Kind: "idle", Word: "Removed", Means: "The device or its operation was deleted"},
}

func bulkState(status string) web.Look {
	return cmp.Or(bulkStates[status], web.OperationLooks[status])
}

// showBulk shows a bulk operation, its commonest failure reasons, and one page of its devices.
func showBulk(v *web.Visit) (web.View, error) {
	b := new(platform.BulkOperation)
	if err := v.Get(bulkPath(v), nil, b); err != nil {
		return web.View{}, err
	}
	if b.Details.Campaign {
		return web.View{Redirect: campaignview.Address(b.ID)}, nil
	}
	results, err := loadBulkResults(v, b.ID)
	p := &bulkPage{
		bulkRow: newBulkRow(v, b),
		Source:  deviceview.DescribeSource(v, b),
		Tabs:    bulkTabs(v, b),
		Results: results,
	}
	reasons := b.Details.Reasons
	commonestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(reasons[b], reasons[a]), cmp.Compare(a, b)) }
	for _, text := range slices.SortedFunc(maps.Keys(reasons), commonestFirst) {
		p.Reasons = append(p.Reasons, bulkReason{words.Number(reasons[text]), cmp.Or(text, "No reason was reported")})
	}
	if v.Can(access.OperationCreate) && !b.Details.Finished && b.Status != platform.BulkDeleted {
		p.Cancel = web.NewChangeForm(v, "cancel", "Cancel the rest", "danger")
	}
	if at := b.ExpiresAt(); !at.IsZero() {
		p.Expiry = v.Clock.Stamp(at)
	}
	stoppedEarly := b.Details.Failure != "" && b.Details.Skipped > 0
	if v.Can(access.OperationCreate) && (b.Progress.Failed > 0 || stoppedEarly) {
		p.RetryWarnings = view.HazardWarnings(p.text(), view.Interrupts)
		// The idempotency key "once" makes repeated clicks retry the same failures only once.
		inputs := []web.Input{web.HiddenInput("once", fmt.Sprint("retry-", b.ID, "-", b.Progress.Failed))}
		if p.Expiry != "" {
			inputs = append(inputs, web.Input{Name: "expires", Label: "New expiry", Field: platform.ExpiresAtFragment, Hint: "A duration such as 8h, or a time."})
		}
		p.Retry = web.NewChangeForm(v, "retry", "Try the failed ones again", "", inputs...)
	}
	return web.View{Template: "bulk", Title: p.Sentence, Section: "operations", Data: p}, err
}

// bulkTabs returns a tab for each status that has devices, and for the chosen one.
func bulkTabs(v *web.Visit, b *platform.BulkOperation) []web.Tab {
	chosen := v.URL.Query().Get("status")
	address := func(status string) string { return v.AddressWith("status", status, "after", "", "skip", "") }
	p := &b.Progress
	d := &b.Details
	list := []web.Tab{
		{
			Name:    "All",
			Address: address(""),
			Count:   words.Number(p.All + d.Skipped + d.Removed),
			Here:    chosen == "",
		},
	}
	for _, s := range []struct {
		status string
		n      int64
	}{
		{"SUCCESSFUL", p.Successful}, {"FAILED", p.Failed}, {"EXECUTING", p.Executing},
		{"PENDING", p.Pending - d.Planned},
		{"PLANNED", d.Planned}, {"SKIPPED", d.Skipped}, {"REMOVED", d.Removed},
	} {
		if s.n > 0 || s.status == chosen {
			list = append(list, web.Tab{
				Name:    bulkState(s.status).Word,
				Address: address(s.status),
				Count:   words.Number(s.n),
				Here:    s.status == chosen,
			})
		}
	}
	return list
}

func cancelBulk(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: bulkPath(v), Next: v.URL.EscapedPath()}, nil
}

func retryBulk(v *web.Visit) (c web.APIChange, err error) {
	var earlier platform.BulkOperation
	err = v.Get(bulkPath(v), nil, &earlier)
	if err != nil {
		return c, err
	}
	retry := &platform.BulkRequestJSON{FailedParent: earlier.ID}
	c = web.APIChange{Method: http.MethodPost, Path: platform.BulkOperationsPath, Body: retry, OnAnswer: createdBulkAddress}
	expiresAt, err := operationview.TypedExpiry(v, web.SubmissionTime(v))
	if err != nil || expiresAt.IsZero() {
		return c, err
	}
	fields, err := platform.ParseFragments(earlier.Prototype)
	retry.Prototype = fields.WithExpiry(expiresAt).Append(nil)
	return c, err
}
