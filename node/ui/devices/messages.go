package devices

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// messagesPage shows the message log of a device, newest exchange first.
type messagesPage struct {
	Top          *deviceview.Header
	Filter       string
	After        string // if set, the list is frozen and shows the exchanges before this ID
	Rows         []deviceview.MessageRow
	Open         *deviceview.MessageDetail
	Gone         bool // the log no longer has the exchange that the URL names
	FirstContact *deviceview.FirstContact
	Recording    bool
	Since, Until words.Moment
	CanRecord    bool

	Freeze, Follow, Older, Close, Export string // links
}

// showMessages shows the message log. The parameter "after" freezes the list at a time, and "open"
// shows one exchange in detail.
func showMessages(v *web.Visit) (web.View, error) {
	params := v.URL.Query()
	if params.Get("after") == "now" {
		return web.View{Redirect: v.AddressWith("after", strconv.FormatInt(v.Clock.Now.UnixMicro(), 10))}, nil
	}
	top, err := deviceview.LoadHeader(v, "messages")
	if err != nil {
		return web.View{}, err
	}
	p := &messagesPage{
		Top: top, Filter: strings.TrimSpace(params.Get("q")), After: params.Get("after"),
		CanRecord: v.Can(access.DeviceAdmin),
		Freeze:    v.AddressWith("after", "now"), Follow: v.AddressWith("after", ""), Close: v.AddressWith("open", ""),
	}
	if p.FirstContact, err = deviceview.LoadFirstContact(v, top.Device); err != nil {
		return web.View{}, err
	}
	top.Status.First = nil // the list already shows the rejected connection attempts
	if err := p.addRows(v); err != nil {
		return web.View{}, err
	}
	if err := p.loadDetail(v, params.Get("open")); err != nil {
		return web.View{}, err
	}
	return web.View{Template: "messages", Title: "Messages, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// addRows loads one page of exchanges, merges the device's rejected connection attempts into it, and applies the
// filter.
func (p *messagesPage) addRows(v *web.Visit) error {
	before, err := strconv.ParseInt("0"+p.After, 10, 64) // an empty parameter gives 0
	if err != nil {
		return web.NewError(http.StatusBadRequest, "after="+p.After+" is not a valid message ID.")
	}
	limit := web.RowsPerList + 1
	if p.Filter != "" {
		limit = trace.Kept
	}
	log, err := deviceview.LoadMessages(v, p.Top.Device.ID, before, limit)
	if err != nil {
		return err
	}
	p.Recording = log.On
	since, _ := time.Parse(time.RFC3339, log.Since) // zero if the API has omitted the time
	until, _ := time.Parse(time.RFC3339, log.Until)
	p.Since = v.Clock.Moment(since)
	p.Until = v.Clock.Moment(until)
	if !since.IsZero() && v.Can(access.MessageExport) {
		p.Export = platform.DeviceAddress(p.Top.Device.ID, "messages.pcapng")
	}
	p.Rows = slices.DeleteFunc(deviceview.MessageRows(log.Messages, p.FirstContact.Attempts, v.Clock),
		func(r deviceview.MessageRow) bool {
			return before != 0 && r.Order >= before || !r.Matches(p.Filter)
		})
	if len(p.Rows) > web.RowsPerList {
		p.Rows = p.Rows[:web.RowsPerList]
		p.Older = v.AddressWith("after", strconv.FormatInt(p.Rows[web.RowsPerList-1].Order, 10), "open", "")
	}
	for i := range p.Rows {
		if r := &p.Rows[i]; r.ID != "" {
			r.Address = v.AddressWith("open", r.ID)
			r.Open = r.ID == v.URL.Query().Get("open")
		}
	}
	return nil
}

// loadDetail reads the exchange to show beside the list. It sets p.Gone if the log no longer has
// it.
func (p *messagesPage) loadDetail(v *web.Visit, id string) error {
	number, err := strconv.ParseUint(id, 10, 62)
	if err != nil {
		p.Gone = id != ""
		return nil
	}
	log, err := deviceview.LoadMessages(v, p.Top.Device.ID, int64(number)+1, 1)
	p.Gone = len(log.Messages) == 0 || log.Messages[0].ID != id
	if p.Gone {
		return err
	}
	p.Open = deviceview.NewMessageDetail(&log.Messages[0], v.Clock)
	if id := log.Messages[0].Operation; id != "" {
		if o, err := operationview.Load(v, id); err == nil { // it may be deleted, or hidden from this user
			p.Open.Operation = new(operationview.New(o, v.Clock))
		}
	}
	return nil
}

func recordMessages(v *web.Visit) (string, error) {
	body := platform.RecordingChange{On: v.PostFormValue("on") == "true"}
	return "", v.Do(http.MethodPut, platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "messages"), body, nil)
}
