package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["operations"] = page{show: showFleetOperations, actions: map[string]formAction{"back": cancelOperation, "sweep": setSweep}}
	pages["operations/takeback"] = page{show: confirmCancelAll, actions: map[string]formAction{"confirm": requireTypedCount(cancelAllOperations)}}
	mainMenu.add(menuItem{order: 40, name: "Operations", address: "operations", needs: access.InventoryRead | access.OperationRead, icon: "ops", section: "operations"})
}

// waitReason groups unfinished operations by the state of their devices.
type waitReason struct {
	states           string // device states as the filter word "state:" takes them; also the value of "show" in URLs
	tab, title, text string
}

// listeningStates names the states of devices that get their operations at once.
const listeningStates = "awake,alwaysOn"

var waitReasons = []waitReason{
	{"asleep", "Asleep", "for sleeping devices", "These operations are sent at the device's next check-in, unless a campaign holds them back."},
	{listeningStates, "Under way", "under way", "The device is reachable. These operations await a response, are queued behind others, or are held back by a campaign."},
	{"late", "Late", "for late devices", "The device missed its check-in. These operations are sent when it next checks in."},
	{"lost", "Lost", "for lost devices", "These operations wait until the device registers again, however long that takes."},
	{"neverSeen", "Never seen", "for devices that have never connected", "These operations are sent after the device registers for the first time."},
	{"signedOff", "Signed off", "for devices that have deregistered", "These operations wait until the device registers again."},
	{"suspended", "Suspended", "for suspended devices", "These operations wait until an administrator resumes the device."},
}

func waitReasonOf(states string) (waitReason, error) {
	for _, r := range waitReasons {
		if r.states == states {
			return r, nil
		}
	}
	return waitReason{}, &pageError{Status: http.StatusBadRequest, Message: "The URL parameter show=" + states + " is not valid. It must be a device state by which waiting operations are listed, such as asleep or late."}
}

func (r waitReason) count(c *backend.OperationCounts) (n int64) {
	for name := range strings.SplitSeq(r.states, ",") {
		n += c.Open[name]
	}
	return n
}

func operationsAddress(show string) string {
	return strings.TrimSuffix(Root+"operations?show="+show, "?show=")
}

// countOpenOperations returns how many operations wait for their device, and how many are under
// way.
func countOpenOperations(c *backend.OperationCounts) (waiting, underWay int64) {
	for _, n := range c.Open {
		waiting += n
	}
	underWay = waitReason{states: listeningStates}.count(c)
	return waiting - underWay, underWay
}

// operationCountRows returns the counts of operations for the overview, or nil if the user may not
// see them.
func operationCountRows(c *backend.OperationCounts) []countRow {
	if c == nil {
		return nil
	}
	row := func(status, word, count, show string) countRow {
		return countRow{State: state{Icon: operationStates[status].Icon, Kind: operationStates[status].Kind, Word: word}, Count: count, Address: operationsAddress(show)}
	}
	atLeast := ""
	if c.More {
		atLeast = "at least "
	}
	waiting, underWay := countOpenOperations(c)
	return []countRow{
		row("PENDING", "Waiting for their device", words.Number(waiting), ""),
		row("EXECUTING", "Under way", words.Number(underWay), listeningStates),
		row("SUCCESSFUL", "Done, last 24 h", atLeast+words.Number(c.Done), ""),
		row("FAILED", "Failed, last 24 h", atLeast+words.Number(c.Failed), "failed"),
	}
}

// fleetOperationsPage lists the operations of all devices.
type fleetOperationsPage struct {
	Sentence, Detail string
	Missing          []string
	Reasons          []problemRow
	Tabs             []tab
	Rows             []fleetOperationRow
	New              int // number of operations created since the page was loaded
	Next, TakeBack   string
	CanAsk, CanSweep bool
	Sweep            backend.Sweep
	StarvedAfter     string
	SweepRequest     string
}

type fleetOperationRow struct {
	operationView
	Device pageLink
	Behind int64 // number of the device's further operations that are not listed
}

// operationCounts reads the overview. It returns a status 403 error if the user may not see its
// operation counts.
func (v *visit) operationCounts() (backend.Overview, error) {
	o, err := v.overview()
	if err == nil && o.Operations == nil {
		err = v.user.Must(access.OperationRead)
	}
	return o, err
}

// showFleetOperations lists the newest operations. The parameter "show" selects instead the failed
// ones, or those that wait for devices in certain states.
func showFleetOperations(v *visit) (view, error) {
	o, err := v.operationCounts()
	if err != nil {
		return view{}, err
	}
	v.paceByDevices(o.Total)
	show := v.URL.Query().Get("show")
	p := newFleetOperationsPage(&o, show, v.clock)
	p.CanAsk, p.CanSweep = v.can(access.OperationCreate), v.can(access.DeviceAdmin)
	if err := v.get(backend.SweepPath, nil, &p.Sweep); err != nil {
		return view{}, err
	}
	p.StarvedAfter = words.Duration(time.Duration(p.Sweep.StarvedAfter) * time.Second)
	p.SweepRequest = v.curlCommand(http.MethodPut, backend.SweepPath, map[string]any{"enabled": !p.Sweep.Enabled})
	switch live := streamOf(v.Request) != nil; {
	case show == "":
		err = p.listNewest(v, url.Values{})
	case show != "failed":
		err = p.listWaiting(v, show)
	case !live: // failed operations do not change, so a stream skips them
		err = p.listNewest(v, url.Values{"status": {"FAILED"}, "dateFrom": {v.clock.Now.Add(-24 * time.Hour).Format(time.RFC3339)}})
	}
	p.followShownRows(v)
	return view{template: "fleet-operations", title: p.Sentence, section: "operations", data: p}, err
}

// newFleetOperationsPage builds the heading, the tabs and the groups of waiting operations. The
// caller adds the rows.
func newFleetOperationsPage(o *backend.Overview, show string, c words.Clock) *fleetOperationsPage {
	p := &fleetOperationsPage{Missing: describeGaps(o.Gaps)}
	switch waiting, underWay := countOpenOperations(o.Operations); {
	case o.Counting > 0:
		p.Sentence = "The operations are being counted"
	case waiting > 0:
		p.Sentence = words.Count(waiting, "operation") + oneOrMany(waiting, " is waiting for its device", " are waiting for their devices")
	case underWay > 0:
		p.Sentence = words.Count(underWay, "operation") + " under way"
	default:
		p.Sentence = "No operations are waiting"
	}
	if by := o.Operations.HalfOutBy; !by.IsZero() {
		p.Detail = oneOrMany(o.Operations.Open["asleep"], "The operation for a sleeping device", "Half of the operations for sleeping devices") +
			" should be sent by about " + c.At(by) + "."
	}
	p.Tabs = []tab{{Name: "Newest", Address: operationsAddress(""), Here: show == ""}}
	for _, r := range waitReasons {
		n, address := r.count(o.Operations), operationsAddress(r.states)
		if n > 0 || r.states == show {
			p.Tabs = append(p.Tabs, tab{Name: r.tab, Address: address, Here: r.states == show})
		}
		if first, _, _ := strings.Cut(r.states, ","); n > 0 {
			p.Reasons = append(p.Reasons, problemRow{
				State: deviceStates[first], Count: words.Number(n), Title: r.title, Text: r.text,
				Address: address, Button: "See " + words.Number(n),
			})
		}
	}
	p.Tabs = append(p.Tabs, tab{Name: "Failed, last 24 h", Address: operationsAddress("failed"), Here: show == "failed"})
	return p
}

func (p *fleetOperationsPage) addRow(v *visit, o *operation) {
	row := fleetOperationRow{operationView: newOperationView(o, v.clock), Device: v.sourceLink(o.DeviceID, o.DeviceName, "operations")}
	row.RetryCommand = "" // only the operation's own page offers to repeat it
	p.Rows = append(p.Rows, row)
}

// listNewest adds one page of the operations that match q, newest first. Those created after the
// page was loaded are only counted.
func (p *fleetOperationsPage) listNewest(v *visit, q url.Values) error {
	q.Set("revert", "true")
	q.Set("pageSize", strconv.Itoa(rowsPerList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := getListPage[operation](v, platform.OperationsPath, platform.Operations, q)
	if next != "" {
		p.Next = v.addressWith("after", next)
	}
	loaded := v.loadTime()
	for i := range found {
		if found[i].Created.After(loaded) {
			p.New++
		} else {
			p.addRow(v, &found[i])
		}
	}
	return err
}

// listWaiting lists the first operations of each of 25 devices, in the order of their next
// check-ins. Its cost does not depend on how many operations there are.
func (p *fleetOperationsPage) listWaiting(v *visit, states string) error {
	if _, err := waitReasonOf(states); err != nil {
		return err
	}
	found, err := v.findDevices("waiting:>0 state:"+states, v.URL.Query().Get("after"), 25)
	if err != nil {
		return err
	}
	if found.Cursor != "" {
		p.Next = v.addressWith("after", found.Cursor)
	}
	for _, d := range found.Devices {
		q := url.Values{"deviceId": {d.ID}, "status": {"PENDING,EXECUTING"}, "pageSize": {"3"}}
		open, more, err := getListPage[operation](v, platform.OperationsPath, platform.Operations, q)
		if err != nil {
			return err
		}
		for i := range open {
			p.addRow(v, &open[i])
		}
		if more != "" {
			p.Rows[len(p.Rows)-1].Behind = max(d.Waiting-int64(len(open)), 1)
		}
	}
	if states != listeningStates {
		p.TakeBack = Root + "operations/takeback?show=" + states
	}
	return nil
}

// followShownRows adds the operations that the browser still shows but that have left the list, so
// that their rows stay up to date.
func (p *fleetOperationsPage) followShownRows(v *visit) {
	live := streamOf(v.Request)
	if live == nil {
		return
	}
	inList := map[string]bool{}
	for i := range p.Rows {
		inList[p.Rows[i].ID] = true
	}
	for name := range live.initial {
		if id, is := strings.CutPrefix(name, "op-"); is && !inList[id] {
			if o, err := v.operation(id); err == nil {
				p.addRow(v, o)
			}
		}
	}
}

func setSweep(v *visit) (string, error) {
	return "", v.do(http.MethodPut, backend.SweepPath, map[string]bool{"enabled": v.PostFormValue("enabled") == "true"}, nil)
}

// waitReasonToCancel returns the group of operations that the URL names. The default is that of
// lost devices.
func waitReasonToCancel(v *visit) (waitReason, error) {
	return waitReasonOf(cmp.Or(v.URL.Query().Get("show"), "lost"))
}

// confirmCancelAll asks before it cancels all operations that wait for devices in one state.
func confirmCancelAll(v *visit) (view, error) {
	reason, err := waitReasonToCancel(v)
	if err != nil {
		return view{}, err
	}
	o, err := v.operationCounts()
	if err != nil {
		return view{}, err
	}
	n := reason.count(o.Operations)
	return v.confirmationView(access.OperationCreate, "operations", confirmation{
		Question: "Cancel " + words.Count(n, "operation") + " " + reason.title + "?", Button: "Cancel " + words.Number(n), Count: n,
		Effect:   "The cancelled operations are marked as failed, and are not sent when their device connects. This cannot be undone.",
		Obstacle: strings.Join(describeGaps(o.Gaps), " "), Back: pageLink{"Operations", operationsAddress(reason.states)},
		Command: v.curlCommand(http.MethodPost, backend.CancelOperationsPath, map[string]any{"q": "state:" + reason.states}),
	})
}

// cancelAllOperations cancels the operations that the confirmation page counted. If the API leaves
// some, it asks the user to press again.
func cancelAllOperations(v *visit) (string, error) {
	reason, err := waitReasonToCancel(v)
	if err != nil {
		return "", err
	}
	var done backend.Cancelled
	wanted := map[string]string{"q": "state:" + reason.states, "before": v.PostFormValue("before")}
	if err = v.do(http.MethodPost, backend.CancelOperationsPath, wanted, &done); err == nil && done.More {
		err = &pageError{Status: http.StatusAccepted, Message: words.Number(done.Count) + " operations were cancelled, but more remain. Press the button again to continue."}
	}
	return operationsAddress(reason.states), err
}
