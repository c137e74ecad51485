package devices

import (
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// eventsPage lists the events of a device, newest first.
type eventsPage struct {
	Top   *deviceview.Header
	Type  string // the selected event type, or "" for all
	Types []web.Choice
	Rows  []eventRow
	New   int
	Next  string
}

type eventRow struct {
	At         words.Moment
	What, More string
	Type       string // "" for the server's own events
	File       *eventFile
}

// eventFile is the attachment of an event.
type eventFile struct{ Name, Size, Address string }

// lifecycleEvents holds the labels of the events that the server itself creates.
var lifecycleEvents = []web.Choice{
	{Value: "c8y_LWM2MDeviceRegistration", Name: "Registered"},
	{Value: "c8y_LWM2MDeviceRegistrationUpdate", Name: "Updated its registration"},
	{Value: "c8y_LWM2MDeviceDeRegistration", Name: "Signed off"},
	{Value: "c8y_LWM2MDeviceBootstrapStart", Name: "Bootstrap started"},
	{Value: "c8y_LWM2MDeviceBootstrapEnd", Name: "Bootstrap completed"},
	{Value: "c8y_LWM2MDeviceBootstrapFailure", Name: "Bootstrap failed"},
	{Value: locationUpdate, Name: "Changed its position"},
}

// lifecycleLabel returns the label of one of the server's own event types, or "" for any other
// type.
func lifecycleLabel(kind string) string {
	if i := slices.IndexFunc(lifecycleEvents, func(e web.Choice) bool { return e.Value == kind }); i >= 0 {
		return lifecycleEvents[i].Name
	}
	return ""
}

// showEvents lists one page of a device's events. Those created after the page was loaded are only
// counted.
func showEvents(v *web.Visit, top *deviceview.Header) (web.View, error) {
	params := v.URL.Query()
	p := &eventsPage{Top: top, Type: params.Get("type")}
	since := v.LoadTime()
	q := web.NonEmptyQuery("source", top.Device.ID, "pageSize", "50", "type", p.Type, "cursor", params.Get("after"))
	list, next, err := web.GetListPage[platform.EventJSON](v, platform.EventsPath, platform.EventsList, q)
	if err != nil {
		return web.View{}, err
	}
	if next != "" {
		p.Next = "?" + web.NonEmptyQuery("after", next, "type", p.Type).Encode()
	}
	for _, e := range list {
		if e.Created.After(since) {
			p.New++
			continue
		}
		p.Rows = append(p.Rows, newEventRow(&e, v.Clock))
	}
	p.Types = eventTypes(list, p.Type)
	return web.View{Template: "events", Title: "Events, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// newEventRow formats an event. The server's own events get their label in place of the type.
func newEventRow(e *platform.EventJSON, c words.Clock) eventRow {
	var resource string
	_ = json.Unmarshal(e.Members["resourcePath"], &resource) // most events have none
	r := eventRow{At: c.Moment(e.Time), What: words.WithResource(c.LocalTimes(e.Text), resource), Type: words.TypeName(e.Type)}
	if label := lifecycleLabel(e.Type); label != "" {
		r.What = label
		r.More = c.LocalTimes(e.Text)
		r.Type = ""
	}
	if position := positionOf(e); position.Known() {
		r.More = position.Text()
	}
	if f := e.File; f != nil {
		name := f.Name
		if name == "" || name == e.ID { // the file has no name of its own
			name = "File"
		}
		r.File = &eventFile{name, human.Bytes(f.Length), platform.EventFileAddress(e.ID)}
	}
	return r
}

// eventTypes returns the options of the filter: the server's own event types, the chosen one, and
// those in the list.
func eventTypes(list []platform.EventJSON, chosen string) []web.Choice {
	types := slices.Clone(lifecycleEvents)
	add := func(kind string) {
		if kind != "" && !slices.ContainsFunc(types, func(t web.Choice) bool { return t.Value == kind }) {
			types = append(types, web.Choice{Value: kind, Name: words.TypeName(kind)})
		}
	}
	add(chosen)
	for _, e := range list {
		add(e.Type)
	}
	for i := range types {
		types[i].Chosen = types[i].Value == chosen
	}
	return types
}
