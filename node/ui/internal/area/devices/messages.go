package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/messages"] = page{show: showMessages, actions: map[string]formAction{"record": recordMessages}}
	deviceTabs.add(menuItem{order: 80, name: "Messages", address: "messages", needs: access.DataRead})
}

// messagesPage shows the message log of a device, newest exchange first.
type messagesPage struct {
	Top          *deviceHeader
	Filter       string
	After        string // if set, the list is frozen and shows the exchanges before this ID
	Rows         []messageRow
	Open         *messageDetail
	Gone         bool // the log no longer has the exchange that the URL names
	FirstContact *firstContact
	Recording    bool
	Since, Until words.Moment
	CanRecord    bool

	Freeze, Follow, Older, Close, Export string // links
}

// messageLog is a page of the message log as the API returns it.
type messageLog struct {
	Recording    bool
	Since, Until time.Time
	Messages     []trace.Explained
}

// messageLog reads up to limit exchanges that are older than the ID before, or the newest ones for
// 0. An ID is a time in Unix µs.
func (v *visit) messageLog(device string, before int64, limit int) (log messageLog, err error) {
	q := url.Values{"pageSize": {strconv.Itoa(limit)}, "after": {strconv.FormatInt(before, 10)}}
	err = v.get(platform.DeviceAddress(device, "messages"), q, &log)
	return log, err
}

// showMessages shows the message log. The parameter "after" freezes the list at a time, and "open"
// shows one exchange in detail.
func showMessages(v *visit) (view, error) {
	params := v.URL.Query()
	if params.Get("after") == "now" {
		return view{redirect: v.addressWith("after", strconv.FormatInt(v.clock.Now.UnixMicro(), 10))}, nil
	}
	top, err := loadDeviceHeader(v, "messages")
	if err != nil {
		return view{}, err
	}
	p := &messagesPage{
		Top: top, Filter: strings.TrimSpace(params.Get("q")), After: params.Get("after"), CanRecord: v.can(access.DeviceAdmin),
		Freeze: v.addressWith("after", "now"), Follow: v.addressWith("after", ""), Close: v.addressWith("open", ""),
	}
	if p.FirstContact, err = v.loadFirstContact(top.Device); err != nil {
		return view{}, err
	}
	top.Status.First = nil // the list already shows the refusals
	if err := p.addRows(v); err != nil {
		return view{}, err
	}
	if err := p.loadDetail(v, params.Get("open")); err != nil {
		return view{}, err
	}
	return view{template: "messages", title: "Messages, " + top.Device.Name, section: "devices", data: p}, nil
}

// addRows reads one page of exchanges, merges the device's refused attempts into it, and applies
// the filter.
func (p *messagesPage) addRows(v *visit) error {
	before, err := strconv.ParseInt("0"+p.After, 10, 64) // an empty parameter gives 0
	if err != nil {
		return &pageError{Status: http.StatusBadRequest, Message: "after=" + p.After + " is not a valid message ID."}
	}
	limit := rowsPerList + 1
	if p.Filter != "" {
		limit = trace.Kept
	}
	log, err := v.messageLog(p.Top.Device.ID, before, limit)
	if err != nil {
		return err
	}
	p.Recording, p.Since, p.Until = log.Recording, v.clock.Moment(log.Since), v.clock.Moment(log.Until)
	if !log.Since.IsZero() && v.can(access.MessageExport) {
		p.Export = platform.DeviceAddress(p.Top.Device.ID, "messages.pcapng")
	}
	p.Rows = slices.DeleteFunc(messageRows(log.Messages, p.FirstContact.refusals, v.clock), func(r messageRow) bool {
		return before != 0 && r.order >= before || !r.matches(p.Filter)
	})
	if len(p.Rows) > rowsPerList {
		p.Rows = p.Rows[:rowsPerList]
		p.Older = v.addressWith("after", strconv.FormatInt(p.Rows[rowsPerList-1].order, 10), "open", "")
	}
	for i := range p.Rows {
		if r := &p.Rows[i]; r.ID != "" {
			r.Address, r.Open = v.addressWith("open", r.ID), r.ID == v.URL.Query().Get("open")
		}
	}
	return nil
}

// loadDetail reads the exchange to show beside the list. It sets p.Gone if the log no longer has
// it.
func (p *messagesPage) loadDetail(v *visit, id string) error {
	number, err := strconv.ParseUint(id, 10, 62)
	if err != nil {
		p.Gone = id != ""
		return nil
	}
	log, err := v.messageLog(p.Top.Device.ID, int64(number)+1, 1)
	p.Gone = len(log.Messages) == 0 || log.Messages[0].ID != id
	if p.Gone {
		return err
	}
	p.Open = newMessageDetail(&log.Messages[0], v.clock)
	if id := log.Messages[0].Operation; id != "" {
		if o, err := v.operation(id); err == nil { // it may be deleted, or hidden from this user
			p.Open.Operation = new(newOperationView(o, v.clock))
		}
	}
	return nil
}

func recordMessages(v *visit) (string, error) {
	body := map[string]bool{"recording": v.PostFormValue("on") == "true"}
	return "", v.do(http.MethodPut, platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "messages"), body, nil)
}
