package platform

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/ids"
)

// Event is something that happened to a device.
type Event struct {
	ID      string
	Type    string
	Text    string
	Source  ids.Object
	Name    string // of the source, "" where it is not shown
	Time    time.Time
	Created time.Time
	Updated time.Time
	Other   Fragments
}

// EventsPath is where events are found, EventsList the name of their list.
const (
	EventsPath = "/event/events"
	EventsList = "events"
)

// AppendEvent appends the event as the platform shows it; base is as for
// AppendManagedObject.
func AppendEvent(dst []byte, e *Event, base string) []byte {
	o := newObject(dst)
	o.text("id", e.ID)
	o.text("self", base+EventsPath+"/"+segment(e.ID))
	o.time("creationTime", e.Created)
	o.time("time", e.Time)
	o.text("type", e.Type)
	o.text("text", e.Text)
	o.source(e.Source, e.Name, base)
	o.time("lastUpdated", e.Updated)
	o.fragments(e.Other)
	return o.close()
}

// eventMembers are those that have a place of their own, or are the server's.
var eventMembers = []string{"id", "self", "source", "type", "text", "time", "creationTime", "lastUpdated", IsBinary}

// ParseNewEvent reads an event that a client makes.
func ParseNewEvent(body []byte) (e Event, err error) {
	r := newReader(body)
	e.Source = r.source()
	e.Type, e.Text, e.Time = r.text("type"), r.text("text"), r.time("time")
	r.require("type", e.Type != "")
	r.require("text", e.Text != "")
	r.require("time", !e.Time.IsZero())
	if r.err != nil {
		return Event{}, r.err
	}
	e.Other = r.fragments.Without(append(nulls(r.fragments), eventMembers...)...)
	return e, nil
}

// EventChange is a client's change of an event.
type EventChange struct {
	Text  *string   `json:"text,omitempty"`
	Other Fragments `json:"other,omitempty"` // null removes one
}

// ParseEventChange reads the body of a PUT: text and fragments. known is as for
// ParseAlarmChange.
func ParseEventChange(body []byte, known func(name string, value json.RawMessage) bool) (c EventChange, err error) {
	r := newReader(body)
	c.Text = r.pointer("text")
	for _, g := range r.fragments {
		if slices.Contains(eventMembers, g.Name) && g.Name != "text" && !known(g.Name, g.Raw) {
			r.fault(wrongShape("the field %s of an event cannot be changed", g.Name))
		}
	}
	if r.err != nil {
		return EventChange{}, r.err
	}
	c.Other = r.fragments.Without(eventMembers...)
	return c, nil
}
