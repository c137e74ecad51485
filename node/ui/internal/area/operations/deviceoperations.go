package ui

import (
	"net/url"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/operations"] = page{show: withDeviceHeader("operations", showDeviceOperations), actions: operationActions}
	pages["operations/{operation}"] = page{show: showOperation, actions: map[string]formAction{"back": cancelOperation, "run": repeatOperation}}
	deviceTabs.add(menuItem{order: 50, name: "Operations", address: "operations", needs: access.OperationRead})
}

// deviceOperationsPage lists the queue of a device and the operations that have ended.
type deviceOperationsPage struct {
	Top       *deviceHeader
	Queue     []operationView // in the order in which they will be sent
	MoreQueue bool            // the queue is longer than the list
	History   []operationView // newest first
	Failed    bool            // the history shows failures only
	Older     string          // address of the next page of the history
	Seen      string          // see markSeen
	CanAsk    bool
}

// showDeviceOperations lists a device's queue and one page of its history, and marks the shown
// results as seen.
func showDeviceOperations(v *visit, top *deviceHeader) (view, error) {
	id, params := top.Device.ID, v.URL.Query()
	p := &deviceOperationsPage{Top: top, CanAsk: v.can(access.OperationCreate), Failed: params.Has("failed")}
	q := url.Values{"deviceId": {id}, "status": {"PENDING,EXECUTING"}, "pageSize": {strconv.Itoa(rowsPerList)}}
	queue, more, err := getListPage[operation](v, platform.OperationsPath, platform.Operations, q)
	if err != nil {
		return view{}, err
	}
	for i := range queue {
		p.Queue = append(p.Queue, newOperationView(&queue[i], v.clock))
	}
	p.MoreQueue = more != ""

	q.Set("revert", "true")
	q.Set("status", "SUCCESSFUL,FAILED")
	if p.Failed {
		q.Set("status", "FAILED")
	}
	if after := params.Get("after"); after != "" {
		q.Set("cursor", after)
	}
	history, older, err := getListPage[operation](v, platform.OperationsPath, platform.Operations, q)
	if err != nil {
		return view{}, err
	}
	if older != "" {
		params.Set("after", older)
		p.Older = "?" + params.Encode()
	}
	seen := v.valueAtLoad("seen", v.lastSeen(id))
	for i := range history {
		opView := newOperationView(&history[i], v.clock)
		opView.Unread = history[i].unread(seen)
		p.History = append(p.History, opView)
	}
	p.Seen = v.markSeen(id, history)
	return view{template: "device-operations", title: "Operations, " + top.Device.Name, section: "devices", data: p}, nil
}

// operationPage shows an operation line by line.
type operationPage struct {
	operationView
	Device pageLink // has no address if the device is no LwM2M device
	Ended  words.Moment
	Took   string // time from the creation to the end
	CanAsk bool
}

// showOperation shows one operation with the result of each line. If it has ended, the page offers
// to repeat it.
func showOperation(v *visit) (view, error) {
	o, err := v.operation(v.PathValue("operation"))
	if err != nil {
		return view{}, err
	}
	p := &operationPage{operationView: newOperationView(o, v.clock), Device: pageLink{Name: o.DeviceName}, CanAsk: v.can(access.OperationCreate)}
	if d, err := v.device(o.DeviceID); err == nil {
		p.Device = pageLink{d.Name, deviceAddress(d.ID, "")}
	}
	if o.Ended() {
		p.Ended, p.Took = v.clock.Moment(o.Updated), words.Duration(o.Updated.Sub(o.Created))
		if len(p.Lines) > 0 {
			p.RetryCommand = o.textToRepeat()
		}
	}
	if len(p.Lines) == 0 && o.Command.Result != "" { // a command of an agent or a connector
		p.Lines = []lineView{{Text: p.Text, Result: o.Command.Result}}
	}
	return view{template: "one-operation", title: p.State.Word + ": operation " + o.ID, section: "operations", data: p}, nil
}

// repeatOperation queues the commands of an operation again, and redirects to the new operation.
func repeatOperation(v *visit) (string, error) {
	o, err := v.operation(v.PathValue("operation"))
	if err != nil {
		return "", err
	}
	id, err := v.queueCommand(o.DeviceID, o.Command.Text)
	return Root + "operations/" + id, err
}
