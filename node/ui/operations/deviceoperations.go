package operations

import (
	"net/url"
	"strconv"

	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// deviceOperationsPage lists the queue of a device and the operations that have ended.
type deviceOperationsPage struct {
	Top       *deviceview.Header
	Queue     []operationview.View // in the order in which they will be sent
	MoreQueue bool                 // the queue is longer than the list
	History   []operationview.View // newest first
	Failed    bool                 // the history shows failures only
	Older     string               // address of the next page of the history
	Seen      string               // see deviceview.MarkSeen
	CanAsk    bool
}

// showDeviceOperations lists a device's queue and one page of its history, and marks the shown
// results as seen.
func showDeviceOperations(v *web.Visit, top *deviceview.Header) (web.View, error) {
	id := top.Device.ID
	params := v.URL.Query()
	p := &deviceOperationsPage{Top: top, CanAsk: v.CanInScope(access.OperationCreate), Failed: params.Has("failed")}
	q := url.Values{"deviceId": {id}, "status": {"PENDING,EXECUTING"}, "pageSize": {strconv.Itoa(web.RowsPerList)}}
	queue, more, err := operationview.LoadPage(v, q)
	if err != nil {
		return web.View{}, err
	}
	for i := range queue {
		p.Queue = append(p.Queue, operationview.New(&queue[i], v.Clock))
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
	history, older, err := operationview.LoadPage(v, q)
	if err != nil {
		return web.View{}, err
	}
	if older != "" {
		params.Set("after", older)
		p.Older = "?" + params.Encode()
	}
	seen := v.ValueAtLoad("seen", deviceview.LastSeen(v, id))
	for i := range history {
		opView := operationview.New(&history[i], v.Clock)
		opView.Unread = deviceview.IsUnread(&history[i], seen)
		p.History = append(p.History, opView)
	}
	p.Seen = deviceview.MarkSeen(v, id, history)
	return web.View{
		Template: "device-operations", Title: "Operations, " + top.Device.Name, Section: "devices", Data: p,
	}, nil
}

// operationPage shows an operation line by line.
type operationPage struct {
	operationview.View
	Device web.Link // has no address unless the device is an LwM2M device
	Ended  words.Moment
	Took   string // time from the creation to the end
	CanAsk bool
}

// showOperation shows one operation with the result of each line. If it has ended, the page offers
// to repeat it.
func showOperation(v *web.Visit) (web.View, error) {
	o, err := operationview.Load(v, v.PathValue("operation"))
	if err != nil {
		return web.View{}, err
	}
	p := &operationPage{
		View:   operationview.New(o, v.Clock),
		Device: web.Link{Name: o.DeviceName},
		CanAsk: v.CanInScope(access.OperationCreate),
	}
	if d, err := deviceview.LoadDevice(v, o.DeviceID); err == nil {
		p.Device = web.Link{Name: d.Name, Address: web.DeviceURL(d.ID, "")}
	}
	if o.Ended() {
		p.Ended = v.Clock.Moment(o.Updated)
		p.Took = human.Duration(o.Updated.Sub(o.Created))
		if len(p.Lines) > 0 {
			p.RetryCommand = o.TextToRepeat()
		}
	}
	if len(p.Lines) == 0 && o.Command.Result != "" { // a command of an agent or a connector
		p.Lines = []operationview.LineView{{Text: p.Text, Result: o.Command.Result}}
	}
	return web.View{
		Template: "one-operation", Title: p.State.Word + ": operation " + o.ID, Section: "operations", Data: p,
	}, nil
}

// repeatOperation queues the commands of an operation again, and redirects to the new operation.
func repeatOperation(v *web.Visit) (string, error) {
	o, err := operationview.Load(v, v.PathValue("operation"))
	if err != nil {
		return "", err
	}
	id, err := operationview.QueueCommand(v, o.DeviceID, o.Command.Text)
	return web.Root + "operations/" + id, err
}
