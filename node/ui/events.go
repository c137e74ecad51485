package ui

import (
	"net/url"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/events"] = page{show: showEvents}
	deviceTabs.add(menuItem{order: 40, name: "Events", address: "events", needs: access.DataRead})
}

// eventsPage is what happened to a device, the newest first.
type eventsPage struct {
	Top   *deviceTop
	Type  string // that is shown alone
	Types []eventType
	Rows  []eventRow
	New   int
	Next  string
}

// eventType is a choice of the filter.
type eventType struct {
	Type, Name string
	Here       bool
}

type eventRow struct {
	At         words.Moment
	What, More string
	Type       string // "" for what happens to every device
	File       *eventFile
}

// eventFile is what an event has with it.
type eventFile struct{ Name, Size, Address string }

// event is one as the API tells it.
type event struct {
	ID, Type, Text     string
	ResourcePath       string
	Time, CreationTime time.Time
	File               *struct {
		Name   string
		Length int64
	} `json:"c8y_IsBinary"`
	Position *position `json:"c8y_Position"`
}

// lives are the events in the life of a device, in words.
var lives = []eventType{
	{Type: "c8y_LWM2MDeviceRegistration", Name: "Registered"}, {Type: "c8y_LWM2MDeviceRegistrationUpdate", Name: "Changed its registration"},
	{Type: "c8y_LWM2MDeviceDeRegistration", Name: "Signed off"}, {Type: "c8y_LWM2MDeviceBootstrapStart", Name: "Began its bootstrap"},
	{Type: "c8y_LWM2MDeviceBootstrapEnd", Name: "Got its servers by bootstrap"}, {Type: "c8y_LWM2MDeviceBootstrapFailure", Name: "Failed at its bootstrap"},
	{Type: locationUpdate, Name: "Changed its place"},
}

// lifeOf is what an event of that type means, "" for those that others made.
func lifeOf(kind string) string {
	if i := slices.IndexFunc(lives, func(e eventType) bool { return e.Type == kind }); i >= 0 {
		return lives[i].Name
	}
	return ""
}

func showEvents(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "events")
	if err != nil {
		return view{}, err
	}
	asked := v.URL.Query()
	p := &eventsPage{Top: top, Type: asked.Get("type")}
	since := v.loaded()
	q := url.Values{"source": {top.Device.ID}, "pageSize": {"50"}}
	for name, value := range map[string]string{"type": p.Type, "cursor": asked.Get("after")} {
		if value != "" {
			q.Set(name, value)
		}
	}
	list, next, err := listed[event](v, platform.EventsPath, platform.EventsList, q)
	if err != nil {
		return view{}, err
	}
	if next != "" {
		other := url.Values{"after": {next}}
		if p.Type != "" {
			other.Set("type", p.Type)
		}
		p.Next = "?" + other.Encode()
	}
	for _, e := range list {
		if e.CreationTime.After(since) {
			p.New++
			continue
		}
		p.Rows = append(p.Rows, eventRowOf(&e, v.clock))
	}
	p.Types = eventTypes(list, p.Type)
	return view{template: "events", title: "Events, " + top.Device.Name, section: "devices", data: p}, nil
}

func eventRowOf(e *event, c words.Clock) eventRow {
	r := eventRow{At: c.Moment(e.Time), What: withResource(e.Text, e.ResourcePath), Type: e.Type}
	if life := lifeOf(e.Type); life != "" {
		r.What, r.More, r.Type = life, e.Text, ""
	}
	if e.Position.known() {
		r.More = e.Position.text()
	}
	if f := e.File; f != nil {
		name := f.Name
		if name == "" || name == e.ID { // nobody named it
			name = "File"
		}
		r.File = &eventFile{name, words.Bytes(f.Length), platform.EventFileAddress(e.ID)}
	}
	return r
}

// eventTypes are those to choose from: what is in the list, and what happens to every device.
func eventTypes(list []event, chosen string) []eventType {
	types := slices.Clone(lives)
	add := func(kind string) {
		if kind != "" && !slices.ContainsFunc(types, func(t eventType) bool { return t.Type == kind }) {
			types = append(types, eventType{Type: kind, Name: kind})
		}
	}
	add(chosen)
	for _, e := range list {
		add(e.Type)
	}
	for i := range types {
		types[i].Here = types[i].Type == chosen
	}
	return types
}
