package operations

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var waitReasons = []fleetview.WaitReason{
	{
		States: "asleep",
		Tab:    "Asleep",
		Title:  "for sleeping devices",
		Text:   "These operations are sent at the device's next check-in, unless a campaign holds them back.",
	},
	{
		States: fleetview.ListeningStates,
		Tab:    "Under way",
		Title:  "under way",
		Text: "The device is reachable. These operations await a response, are queued behind others, " +
			"or are held back by a campaign.",
	},
	{
		States: "notResponding",
		Tab:    "Not responding",
		Title:  "for devices that do not respond",
		Text:   "The server tries to reach the device again at increasing intervals of up to one hour.",
	},
	{
		States: "late",
		Tab:    "Late",
		Title:  "for late devices",
		Text:   "The device missed its check-in. These operations are sent when it next checks in.",
	},
	{
		States: "lost",
		Tab:    "Lost",
		Title:  "for lost devices",
		Text:   "These operations wait until the device registers again, however long that takes.",
	},
	{
		States: "neverSeen",
		Tab:    "Never seen",
		Title:  "for devices that have never connected",
		Text:   "These operations are sent after the device registers for the first time.",
	},
	{
		States: "signedOff",
		Tab:    "Signed off",
		Title:  "for devices that have deregistered",
		Text:   "These operations wait until the device registers again.",
	},
	{
		States: "suspended",
		Tab:    "Suspended",
		Title:  "for suspended devices",
		Text:   "These operations wait until an administrator resumes the device.",
	},
}

func waitReasonOf(states string) (fleetview.WaitReason, error) {
	for _, r := range waitReasons {
		if r.States == states {
			return r, nil
		}
	}
	return fleetview.WaitReason{}, web.NewError(http.StatusBadRequest, "The URL parameter show="+states+
		" is not valid. It must be a device state by which waiting operations are listed, such as asleep or late.")
}

// fleetOperationsPage lists the operations of all devices.
type fleetOperationsPage struct {
	Sentence, Detail string
	Missing          []string
	Reasons          []fleetview.ProblemRow
	Tabs             []web.Tab
	Rows             []fleetOperationRow
	New              int // number of operations created since the page was loaded
	Next, TakeBack   string
	CanAsk, CanSweep bool
	Sweep            api.Sweep
	StarvedAfter     string
	SweepRequest     string
}

type fleetOperationRow struct {
	operationview.View
	Device web.Link
	Behind int64 // number of the device's further operations that are not listed

	deviceID string
}

// operationCounts reads the fleet overview. It returns an error with status 403 if the user may not see the
// operation counts.
func operationCounts(v *web.Visit) (api.Overview, error) {
	o, err := fleetview.LoadSummary(v)
	if err == nil && o.Operations == nil {
		err = v.User.Must(access.OperationRead)
	}
	return o, err
}

// showFleetOperations lists the newest operations. The parameter "show" selects instead the failed
// ones, or those that wait for devices in certain states.
func showFleetOperations(v *web.Visit) (web.View, error) {
	o, err := operationCounts(v)
	if err != nil {
		return web.View{}, err
	}
	v.PaceByDevices(o.Total)
	show := v.URL.Query().Get("show")
	p := newFleetOperationsPage(&o, show, v.Clock)
	p.CanAsk = v.Can(access.OperationCreate)
	p.CanSweep = v.Can(access.DeviceAdmin)
	if err := v.Get(api.SweepPath, nil, &p.Sweep); err != nil {
		return web.View{}, err
	}
	p.StarvedAfter = human.Duration(time.Duration(p.Sweep.StarvedAfter) * time.Second)
	p.SweepRequest = web.CurlCommand(v, http.MethodPut, api.SweepPath,
		api.Sweep{Enabled: !p.Sweep.Enabled, StarvedAfter: p.Sweep.StarvedAfter})
	switch live := web.StreamOf(v.Request) != nil; {
	case show == "":
		err = p.listNewest(v, url.Values{})
	case show != "failed":
		err = p.listWaiting(v, show)
	case !live: // failed operations do not change, so a stream skips them
		err = p.listNewest(v, url.Values{
			"status": {"FAILED"}, "dateFrom": {v.Clock.Now.Add(-24 * time.Hour).Format(time.RFC3339)},
		})
	}
	p.followShownRows(v)
	p.linkDevices(v)
	return web.View{Template: "fleet-operations", Title: p.Sentence, Section: "operations", Data: p}, err
}

// newFleetOperationsPage builds the heading, the tabs and the groups of waiting operations. The
// caller adds the rows.
func newFleetOperationsPage(o *api.Overview, show string, c words.Clock) *fleetOperationsPage {
	p := &fleetOperationsPage{Missing: fleetview.DescribeGaps(o.Gaps)}
	switch waiting, underWay := fleetview.CountOpenOperations(o.Operations); {
	case o.Counting > 0:
		p.Sentence = "The operations are being counted"
	case len(o.Missing) > 0:
		p.Sentence = "Some operations cannot be counted at the moment"
	case waiting > 0:
		p.Sentence = words.Count(waiting, "operation") +
			human.OneOrMany(waiting, " is waiting for its device", " are waiting for their devices")
	case underWay > 0:
		p.Sentence = words.Count(underWay, "operation") + " under way"
	default:
		p.Sentence = "No operations are waiting"
	}
	if by := o.Operations.HalfOutBy; !by.IsZero() && o.Gaps.None() {
		p.Detail = human.OneOrMany(o.Operations.Open["asleep"], "The operation for a sleeping device",
			"Half of the operations for sleeping devices") +
			" should be sent by about " + c.At(by) + "."
	}
	p.Tabs = []web.Tab{{Name: "Newest", Address: fleetview.OperationsAddress(""), Here: show == ""}}
	for _, r := range waitReasons {
		n := r.Count(o.Operations)
		address := fleetview.OperationsAddress(r.States)
		if n > 0 || r.States == show {
			p.Tabs = append(p.Tabs, web.Tab{Name: r.Tab, Address: address, Here: r.States == show})
		}
		if first, _, _ := strings.Cut(r.States, ","); n > 0 {
			p.Reasons = append(p.Reasons, fleetview.ProblemRow{
				State: web.DeviceLooks[first], Count: words.Number(n), Title: r.Title, Text: r.Text,
				Address: address, Button: "Show " + words.Count(n, "operation"),
			})
		}
	}
	p.Tabs = append(p.Tabs, web.Tab{
		Name: "Failed, last 24 h", Address: fleetview.OperationsAddress("failed"), Here: show == "failed",
	})
	return p
}

func (p *fleetOperationsPage) addRow(v *web.Visit, o *operationview.Operation) {
	row := fleetOperationRow{View: operationview.New(o, v.Clock), Device: web.Link{Name: o.DeviceName}, deviceID: o.DeviceID}
	row.RetryCommand = "" // only the operation's own page offers to repeat it
	p.Rows = append(p.Rows, row)
}

// linkDevices links the rows to their devices, which it reads together.
func (p *fleetOperationsPage) linkDevices(v *web.Visit) {
	var wanted []string
	for i := range p.Rows {
		wanted = append(wanted, p.Rows[i].deviceID)
	}
	devices, _ := deviceview.LoadDevices(v, wanted) // a row whose device cannot be read has no link
	for i, id := range wanted {
		p.Rows[i].Device = deviceview.SourceLink(devices, id, p.Rows[i].Device.Name, "operations")
	}
}

// listNewest adds one page of the operations that match q, newest first. Those created after the
// page was loaded are only counted.
func (p *fleetOperationsPage) listNewest(v *web.Visit, q url.Values) error {
	q.Set("revert", "true")
	q.Set("pageSize", strconv.Itoa(web.RowsPerList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := operationview.LoadPage(v, q)
	if next != "" {
		p.Next = v.AddressWith("after", next)
	}
	loaded := v.LoadTime()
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
func (p *fleetOperationsPage) listWaiting(v *web.Visit, states string) error {
	if _, err := waitReasonOf(states); err != nil {
		return err
	}
	found, err := fleetview.FindDevices(v, "waiting:>0 state:"+states, v.URL.Query().Get("after"), 25)
	if err != nil {
		return err
	}
	if found.Cursor != "" {
		p.Next = v.AddressWith("after", found.Cursor)
	}
	for _, d := range found.Devices {
		q := url.Values{"deviceId": {d.ID}, "status": {"PENDING,EXECUTING"}, "pageSize": {"3"}}
		open, more, err := operationview.LoadPage(v, q)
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
	if states != fleetview.ListeningStates {
		p.TakeBack = web.Root + "operations/takeback?show=" + states
	}
	return nil
}

// followShownRows adds the operations that the browser still shows but that have left the list, so
// that their rows stay up to date.
func (p *fleetOperationsPage) followShownRows(v *web.Visit) {
	live := web.StreamOf(v.Request)
	if live == nil {
		return
	}
	inList := map[string]bool{}
	for i := range p.Rows {
		inList[p.Rows[i].ID] = true
	}
	for name := range live.Initial {
		if id, is := strings.CutPrefix(name, "op-"); is && !inList[id] {
			if o, err := operationview.Load(v, id); err == nil {
				p.addRow(v, o)
			}
		}
	}
}

func setSweep(v *web.Visit) (string, error) {
	var sweep api.Sweep // the API accepts only the node's own time limit
	err := v.Get(api.SweepPath, nil, &sweep)
	if err != nil {
		return "", err
	}
	sweep.Enabled = v.PostFormValue("enabled") == "true"
	return "", v.Do(http.MethodPut, api.SweepPath, sweep, nil)
}

// waitReasonToCancel returns the group of operations that the URL names. The default is that of
// lost devices.
func waitReasonToCancel(v *web.Visit) (fleetview.WaitReason, error) {
	return waitReasonOf(cmp.Or(v.URL.Query().Get("show"), "lost"))
}

// confirmCancelAll asks before it cancels all operations that wait for devices in one state.
func confirmCancelAll(v *web.Visit) (web.View, error) {
	reason, err := waitReasonToCancel(v)
	if err != nil {
		return web.View{}, err
	}
	o, err := operationCounts(v)
	if err != nil {
		return web.View{}, err
	}
	n := reason.Count(o.Operations)
	var plan *web.ShownPlan
	if o.Gaps.None() && web.StreamOf(v.Request) == nil {
		request := api.CancelRequest{Q: "state:" + reason.States, Before: v.Clock.Now.UTC()} // the time is the form's field "before"
		planned, err := v.API().Preview(v.Context(), http.MethodPost, api.CancelOperationsPath, request)
		if err != nil {
			return web.View{}, err
		}
		plan = &web.ShownPlan{Confirmation: planned.Token}
	}
	return web.ConfirmationView(v, access.OperationCreate, "operations", web.Confirmation{
		Plan:     plan,
		Question: "Cancel " + words.Count(n, "operation") + " " + reason.Title + "?",
		Button:   "Cancel " + words.Number(n),
		Count:    n,
		Effect: "The cancelled operations are marked as failed, and are not sent when their device connects. " +
			"This cannot be undone.",
		Obstacle: strings.Join(fleetview.DescribeGaps(o.Gaps), " "),
		Back:     web.Link{Name: "Operations", Address: fleetview.OperationsAddress(reason.States)},
		Command: web.CurlCommand(v, http.MethodPost, api.CancelOperationsPath,
			api.CancelRequest{Q: "state:" + reason.States}),
	})
}

// cancelAllOperations cancels the operations that the confirmation page counted. If the API reports that some
// remain, it asks the user to press the button again.
func cancelAllOperations(v *web.Visit) (string, error) {
	reason, err := waitReasonToCancel(v)
	if err != nil {
		return "", err
	}
	var done api.Cancelled
	wanted := api.CancelRequest{Q: "state:" + reason.States}
	wanted.Before, err = time.Parse(time.RFC3339Nano, v.PostFormValue("before"))
	if err != nil {
		return "", web.InvalidInput("The form is incomplete. Reload the page, and try again.")
	}
	err = v.Do(http.MethodPost, api.CancelOperationsPath, wanted, &done)
	if err == nil && done.More {
		err = web.NewError(http.StatusAccepted, words.Number(done.Count)+
			" operations were cancelled, but more remain. Press the button again to continue.")
	}
	return fleetview.OperationsAddress(reason.States), err
}
