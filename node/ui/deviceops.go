package ui

import (
	"net/url"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/operations"] = page{show: showDeviceOperations, acts: askingActs}
	pages["operations/{operation}"] = page{show: showOneOperation, acts: map[string]act{"back": takeBack, "run": runAgain}}
	deviceTabs.add(menuItem{order: 50, name: "Operations", address: "operations", needs: access.OperationRead})
}

// deviceOpsPage lists the queue of a device and the operations that have ended.
type deviceOpsPage struct {
	Top       *deviceTop
	Queue     []toldOperation // in the order in which they go out
	MoreQueue bool            // the queue is longer than the list
	History   []toldOperation // the newest first
	Failed    bool            // the history shows failures only
	Older     string          // address of the next page of the history
	Seen      string          // see markSeen
	CanAsk    bool
}

func showDeviceOperations(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "operations")
	if err != nil {
		return view{}, err
	}
	id, asked := top.Device.ID, v.URL.Query()
	p := &deviceOpsPage{Top: top, CanAsk: v.can(access.OperationCreate), Failed: asked.Has("failed")}
	q := url.Values{"deviceId": {id}, "status": {"PENDING,EXECUTING"}, "pageSize": {strconv.Itoa(perList)}}
	queue, more, err := listed[operation](v, platform.OperationsPath, platform.Operations, q)
	if err != nil {
		return view{}, err
	}
	for i := range queue {
		p.Queue = append(p.Queue, tell(&queue[i], v.clock))
	}
	p.MoreQueue = more != ""

	q.Set("revert", "true")
	q.Set("status", "SUCCESSFUL,FAILED")
	if p.Failed {
		q.Set("status", "FAILED")
	}
	if after := asked.Get("after"); after != "" {
		q.Set("cursor", after)
	}
	history, older, err := listed[operation](v, platform.OperationsPath, platform.Operations, q)
	if err != nil {
		return view{}, err
	}
	if older != "" {
		asked.Set("after", older)
		p.Older = "?" + asked.Encode()
	}
	seen := v.began("seen", v.lastSeen(id))
	for i := range history {
		told := tell(&history[i], v.clock)
		told.Unread = history[i].unread(seen)
		p.History = append(p.History, told)
	}
	p.Seen = v.markSeen(id, history)
	return view{template: "device-operations", title: "Operations, " + top.Device.Name, section: "devices", data: p}, nil
}

// oneOperationPage shows an operation line by line.
type oneOperationPage struct {
	toldOperation
	Device named // without an address where it speaks no LwM2M
	Ended  words.Moment
	Took   string // from the request to its end
	CanAsk bool
}

func showOneOperation(v *visit) (view, error) {
	o, err := v.operation(v.PathValue("operation"))
	if err != nil {
		return view{}, err
	}
	p := &oneOperationPage{toldOperation: tell(o, v.clock), Device: named{Name: o.DeviceName}, CanAsk: v.can(access.OperationCreate)}
	if d, err := v.device(o.DeviceID); err == nil {
		p.Device = named{d.Name, deviceAddress(d.ID, "")}
	}
	if o.Ended() {
		p.Ended, p.Took = v.clock.Moment(o.Updated), words.Duration(o.Updated.Sub(o.Created))
		if len(p.Lines) > 0 {
			p.Again = o.textToRepeat()
		}
	}
	if len(p.Lines) == 0 && o.Command.Result != "" { // a command of an agent or a connector
		p.Lines = []toldLine{{Text: p.Text, Result: o.Command.Result}}
	}
	return view{template: "one-operation", title: p.State.Word + ": operation " + o.ID, section: "operations", data: p}, nil
}

// runAgain queues the commands of an operation once more, and leads to the new operation.
func runAgain(v *visit) (string, error) {
	o, err := v.operation(v.PathValue("operation"))
	if err != nil {
		return "", err
	}
	id, err := v.queueCommand(o.DeviceID, o.Command.Text)
	return Root + "operations/" + id, err
}
