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
	pages["devices/{id}/messages"] = page{show: showMessages, acts: map[string]act{"record": recordMessages}}
	deviceTabs.add(menuItem{order: 80, name: "Messages", address: "messages", needs: access.DataRead})
}

// messagesPage is the message log of a device, the newest exchange first.
type messagesPage struct {
	Top          *deviceTop
	Filter       string
	After        string // the list is held: it has what came before this ID
	Rows         []messageRow
	Open         *messageDetail
	Gone         bool // the exchange that the address names is no longer kept
	Call         *firstCall
	Recording    bool
	Since, Until words.Moment
	CanRecord    bool

	Hold, Follow, Older, Close, Export string // addresses
}

// messageLog is a page of the log, as the API has it.
type messageLog struct {
	Recording    bool
	Since, Until time.Time
	Messages     []trace.Explained
}

// messageLog reads the exchanges before an ID, 0 for the newest. An ID is a time in Unix µs.
func (v *visit) messageLog(device string, before int64, most int) (log messageLog, err error) {
	q := url.Values{"pageSize": {strconv.Itoa(most)}, "after": {strconv.FormatInt(before, 10)}}
	err = v.get(platform.DeviceAddress(device, "messages"), q, &log)
	return log, err
}

// addressWith is the address of the page with parameters changed: names and values in turn.
// An empty value removes the parameter.
func (v *visit) addressWith(pairs ...string) string {
	q := v.URL.Query()
	for pair := range slices.Chunk(pairs, 2) {
		if q.Set(pair[0], pair[1]); pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return (&url.URL{Path: v.URL.Path, RawQuery: q.Encode()}).RequestURI()
}

func showMessages(v *visit) (view, error) {
	asked := v.URL.Query()
	if asked.Get("after") == "now" {
		return view{to: v.addressWith("after", strconv.FormatInt(v.clock.Now.UnixMicro(), 10))}, nil
	}
	top, err := deviceHead(v, v.PathValue("id"), "messages")
	if err != nil {
		return view{}, err
	}
	p := &messagesPage{
		Top: top, Filter: strings.TrimSpace(asked.Get("q")), After: asked.Get("after"), CanRecord: v.can(access.DeviceAdmin),
		Hold: v.addressWith("after", "now"), Follow: v.addressWith("after", ""), Close: v.addressWith("open", ""),
	}
	if p.Call, err = v.firstCall(top.Device); err != nil {
		return view{}, err
	}
	top.Stands.First = nil // the list has the refusals
	if err := p.list(v); err != nil {
		return view{}, err
	}
	if err := p.open(v, asked.Get("open")); err != nil {
		return view{}, err
	}
	return view{template: "messages", title: "Messages, " + top.Device.Name, section: "devices", data: p}, nil
}

// list merges the recorded exchanges with the attempts that were refused before they reached
// the device's log.
func (p *messagesPage) list(v *visit) error {
	before, err := strconv.ParseInt("0"+p.After, 10, 64)
	if err != nil {
		return &fault{Status: http.StatusBadRequest, Message: "after=" + p.After + " is no ID of a message."}
	}
	most := perList + 1
	if p.Filter != "" {
		most = trace.Kept
	}
	log, err := v.messageLog(p.Top.Device.ID, before, most)
	if err != nil {
		return err
	}
	p.Recording, p.Since, p.Until = log.Recording, v.clock.Moment(log.Since), v.clock.Moment(log.Until)
	if !log.Since.IsZero() && v.can(access.MessageExport) {
		p.Export = platform.DeviceAddress(p.Top.Device.ID, "messages.pcapng")
	}
	p.Rows = slices.DeleteFunc(messageRows(log.Messages, p.Call.refusals, v.clock), func(r messageRow) bool {
		return before != 0 && r.order >= before || !r.matches(p.Filter)
	})
	if len(p.Rows) > perList {
		p.Rows = p.Rows[:perList]
		p.Older = v.addressWith("after", strconv.FormatInt(p.Rows[perList-1].order, 10), "open", "")
	}
	for i := range p.Rows {
		if r := &p.Rows[i]; r.ID != "" {
			r.Address, r.Open = v.addressWith("open", r.ID), r.ID == v.URL.Query().Get("open")
		}
	}
	return nil
}

// open reads the exchange that stands beside the list.
func (p *messagesPage) open(v *visit, id string) error {
	number, err := strconv.ParseUint(id, 10, 62)
	if err != nil {
		p.Gone = id != ""
		return nil
	}
	log, err := v.messageLog(p.Top.Device.ID, int64(number)+1, 1)
	if p.Gone = len(log.Messages) == 0 || log.Messages[0].ID != id; p.Gone {
		return err
	}
	p.Open = messageDetailOf(&log.Messages[0], v.clock)
	if id := log.Messages[0].Operation; id != "" {
		if o, err := v.operation(id); err == nil { // it may be deleted, or hidden from this user
			p.Open.Operation = new(tell(o, v.clock))
		}
	}
	return nil
}

func recordMessages(v *visit) (string, error) {
	body := map[string]bool{"recording": v.PostFormValue("on") == "true"}
	return "", v.ask(http.MethodPut, platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "messages"), body, nil)
}
