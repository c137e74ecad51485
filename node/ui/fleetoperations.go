package ui

import (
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
	pages["operations"] = page{show: showFleetOperations, acts: map[string]act{"back": takeBack, "sweep": switchSweep}}
	pages["operations/takeback"] = page{show: askToTakeBack, acts: map[string]act{"confirm": afterTypedCount(takeBackAll)}}
	mainMenu.add(menuItem{order: 40, name: "Operations", address: "operations", needs: access.InventoryRead | access.OperationRead, icon: "ops", section: "operations"})
}

// waitReason is why operations have not ended: the state of their devices.
type waitReason struct {
	states           string // as the filter word takes them; also its name in addresses
	tab, title, text string
}

// listening is the states of devices whose operations go out now.
const listening = "awake,alwaysOn"

var waitReasons = []waitReason{
	{"asleep", "Asleep", "for sleeping devices", "They go out at the next check-in."},
	{listening, "Under way", "under way", "The device listens. They are sent and not answered yet, or others are in front."},
	{"late", "Late", "for late devices", "The device missed its check-in. They go out when it comes."},
	{"lost", "Lost", "for lost devices", "They wait until the device registers again, however long that takes."},
	{"neverSeen", "Never seen", "for devices that never came", "They go out after the first registration."},
	{"signedOff", "Signed off", "for devices that signed off", "They wait until the device registers again."},
	{"suspended", "Suspended", "for suspended devices", "They wait until somebody resumes the device."},
}

func waitReasonOf(states string) (waitReason, error) {
	for _, r := range waitReasons {
		if r.states == states {
			return r, nil
		}
	}
	return waitReason{}, &fault{Status: http.StatusBadRequest, Message: "show=" + states + " is no reason for which operations wait."}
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

// openOperations counts those that wait for their device, and those under way.
func openOperations(c *backend.OperationCounts) (waiting, underWay int64) {
	for _, n := range c.Open {
		waiting += n
	}
	underWay = waitReason{states: listening}.count(c)
	return waiting - underWay, underWay
}

// operationTally is for the overview.
func operationTally(c *backend.OperationCounts) []tallyRow {
	if c == nil {
		return nil
	}
	row := func(fate, word, count, show string) tallyRow {
		return tallyRow{State: state{Icon: fates[fate].Icon, Kind: fates[fate].Kind, Word: word}, Count: count, Address: operationsAddress(show)}
	}
	atLeast := ""
	if c.More {
		atLeast = "at least "
	}
	waiting, underWay := openOperations(c)
	return []tallyRow{
		row("PENDING", "Wait for their device", words.Number(waiting), ""),
		row("EXECUTING", "Under way", words.Number(underWay), listening),
		row("SUCCESSFUL", "Done, last 24 h", atLeast+words.Number(c.Done), ""),
		row("FAILED", "Failed, last 24 h", atLeast+words.Number(c.Failed), "failed"),
	}
}

// fleetOperationsPage is the operations of all devices.
type fleetOperationsPage struct {
	Sentence, Detail string
	Missing          []string
	Reasons          []problemRow
	Tabs             []tab
	Rows             []fleetOperationRow
	New              int // since the page was loaded
	Next, TakeBack   string
	CanAsk, CanSweep bool
	Sweep            backend.Sweep
	StarvedAfter     string
	SweepRequest     string
}

type fleetOperationRow struct {
	toldOperation
	Device named
	Behind int64 // further ones of the device that are not listed
}

func (v *visit) operationCounts() (backend.Overview, error) {
	o, err := v.overview()
	if err == nil && o.Operations == nil {
		err = &fault{Status: http.StatusForbidden, Message: "This page needs the permission " + access.OperationRead.String() + "."}
	}
	return o, err
}

func showFleetOperations(v *visit) (view, error) {
	o, err := v.operationCounts()
	if err != nil {
		return view{}, err
	}
	v.counted(o.Total)
	show := v.URL.Query().Get("show")
	p := fleetOperationsOf(&o, show, v.clock)
	p.CanAsk, p.CanSweep = v.can(access.OperationCreate), v.can(access.DeviceAdmin)
	if err := v.get(backend.SweepPath, nil, &p.Sweep); err != nil {
		return view{}, err
	}
	p.StarvedAfter = words.Duration(time.Duration(p.Sweep.StarvedAfter) * time.Second)
	p.SweepRequest = v.asRequest(http.MethodPut, backend.SweepPath, map[string]any{"enabled": !p.Sweep.Enabled})
	switch live := partsOf(v.Request) != nil; {
	case show == "":
		err = p.listNewest(v, url.Values{})
	case show != "failed":
		err = p.listWaiting(v, show)
	case !live: // what has failed does not change
		err = p.listNewest(v, url.Values{"status": {"FAILED"}, "dateFrom": {v.clock.Now.Add(-24 * time.Hour).Format(time.RFC3339)}})
	}
	p.followShownRows(v)
	return view{template: "fleet-operations", title: p.Sentence, section: "operations", data: p}, err
}

func fleetOperationsOf(o *backend.Overview, show string, c words.Clock) *fleetOperationsPage {
	p := &fleetOperationsPage{Missing: missingOf(o.Gaps)}
	switch waiting, underWay := openOperations(o.Operations); {
	case o.Counting > 0:
		p.Sentence = "The operations are being counted"
	case waiting > 0:
		p.Sentence = words.Count(waiting, "operation") + oneOrMany(waiting, " waits for its device", " wait for their devices")
	case underWay > 0:
		p.Sentence = words.Count(underWay, "operation") + " under way"
	default:
		p.Sentence = "Nothing waits"
	}
	if by := o.Operations.HalfOutBy; !by.IsZero() {
		p.Detail = oneOrMany(o.Operations.Open["asleep"], "The one for a sleeping device", "Half of those for sleeping devices") +
			" will be out by about " + c.At(by) + "."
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

func (p *fleetOperationsPage) add(v *visit, o *operation) {
	row := fleetOperationRow{toldOperation: tell(o, v.clock), Device: v.sourceLink(o.DeviceID, o.DeviceName, "operations")}
	row.Again = "" // the page of the operation has that button
	p.Rows = append(p.Rows, row)
}

func (p *fleetOperationsPage) listNewest(v *visit, q url.Values) error {
	q.Set("revert", "true")
	q.Set("pageSize", strconv.Itoa(perList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := listed[operation](v, platform.OperationsPath, platform.Operations, q)
	if next != "" {
		p.Next = v.addressWith("after", next)
	}
	loaded := v.loaded()
	for i := range found {
		if found[i].Created.After(loaded) {
			p.New++
		} else {
			p.add(v, &found[i])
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
	found, err := v.find("waiting:>0 state:"+states, v.URL.Query().Get("after"), 25)
	if err != nil {
		return err
	}
	if found.Cursor != "" {
		p.Next = v.addressWith("after", found.Cursor)
	}
	for _, d := range found.Devices {
		q := url.Values{"deviceId": {d.ID}, "status": {"PENDING,EXECUTING"}, "pageSize": {"3"}}
		open, more, err := listed[operation](v, platform.OperationsPath, platform.Operations, q)
		if err != nil {
			return err
		}
		for i := range open {
			p.add(v, &open[i])
		}
		if more != "" {
			p.Rows[len(p.Rows)-1].Behind = max(d.Waiting-int64(len(open)), 1)
		}
	}
	if states != listening {
		p.TakeBack = Root + "operations/takeback?show=" + states
	}
	return nil
}

// followShownRows keeps the rows live that the browser shows and the list has no more.
func (p *fleetOperationsPage) followShownRows(v *visit) {
	live := partsOf(v.Request)
	if live == nil {
		return
	}
	inList := map[string]bool{}
	for i := range p.Rows {
		inList[p.Rows[i].ID] = true
	}
	for name := range live.shown {
		if id, is := strings.CutPrefix(name, "op-"); is && !inList[id] {
			if o, err := v.operation(id); err == nil {
				p.add(v, o)
			}
		}
	}
}

func switchSweep(v *visit) (string, error) {
	return "", v.ask(http.MethodPut, backend.SweepPath, map[string]bool{"enabled": v.PostFormValue("enabled") == "true"}, nil)
}

// takenBackReason is the one in the address; without one, lost devices.
func takenBackReason(v *visit) (waitReason, error) {
	if show := v.URL.Query().Get("show"); show != "" {
		return waitReasonOf(show)
	}
	return waitReasonOf("lost")
}

func askToTakeBack(v *visit) (view, error) {
	reason, err := takenBackReason(v)
	if err != nil {
		return view{}, err
	}
	o, err := v.operationCounts()
	if err != nil {
		return view{}, err
	}
	n := reason.count(o.Operations)
	return v.confirm(access.OperationCreate, "operations", confirmation{
		Question: "Take back " + words.Count(n, "operation") + " " + reason.title + "?", Button: "Take back " + words.Number(n), Count: n,
		Effect:  "They end as failed, and do not go out when their device comes. This cannot be undone.",
		Against: strings.Join(missingOf(o.Gaps), " "), Back: named{"Operations", operationsAddress(reason.states)},
		Command: v.asRequest(http.MethodPost, backend.CancelOperationsPath, map[string]any{"q": "state:" + reason.states}),
	})
}

func takeBackAll(v *visit) (string, error) {
	reason, err := takenBackReason(v)
	if err != nil {
		return "", err
	}
	var done backend.Cancelled
	wanted := map[string]string{"q": "state:" + reason.states, "before": v.PostFormValue("before")}
	if err = v.ask(http.MethodPost, backend.CancelOperationsPath, wanted, &done); err == nil && done.More {
		err = &fault{Status: http.StatusAccepted, Message: words.Number(done.Count) + " are taken back, and some are left. Press again."}
	}
	return operationsAddress(reason.states), err
}
