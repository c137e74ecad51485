package streams

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
)

// API describes one part of the Cumulocity IoT API, such as alarms, whose changes clients can receive
// through realtime notifications or Notifications 2.0.
type API struct {
	Name         string // as used in channel names and subscription filters
	Kind         changelog.Kinds
	WithChildren bool // includes the changes of an object's descendant devices and assets
}

// APIs lists all parts of the Cumulocity IoT API to whose changes clients can subscribe.
var APIs = []API{
	{"measurements", changelog.Measurements, false},
	{"events", changelog.Events, false},
	{"alarms", changelog.Alarms, false},
	{"operations", changelog.Operations, false},
	{"managedobjects", changelog.Devices, false},
	{"eventsWithChildren", changelog.Events, true},
	{"alarmsWithChildren", changelog.Alarms, true},
}

// FindAPI returns the entry of APIs with the given name, and reports whether it exists.
func FindAPI(name string) (API, bool) {
	if i := slices.IndexFunc(APIs, func(a API) bool { return a.Name == name }); i >= 0 {
		return APIs[i], true
	}
	return API{}, false
}

// ActionName returns the Cumulocity IoT name of a change's action: "CREATE", "UPDATE" or "DELETE".
func ActionName(a changelog.Action) string {
	switch a {
	case changelog.Created:
		return "CREATE"
	case changelog.Deleted:
		return "DELETE"
	}
	return "UPDATE"
}

// LostKinds returns the kinds of changes that a gap message or an unreadable-change message reports as
// lost. It returns 0 for any other message.
func LostKinds(m *feed.Message) changelog.Kinds {
	if m.Type == feed.TypeUnreadable {
		return m.Kind
	}
	if m.Type != feed.TypeGap {
		return 0
	}
	var gap feed.GapData
	_ = json.Unmarshal(m.Data, &gap) // if no kinds can be read, the gap covers all kinds
	kinds, _ := changelog.ParseKinds(gap.Kinds...)
	return cmp.Or(kinds, changelog.AllKinds)
}

// Member returns the raw JSON value of the named field of a message's data, or nil if there is no such
// field.
func Member(m *feed.Message, name string) json.RawMessage {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(m.Data, &members) // Data is always a JSON object
	return members[name]
}

// maxAncestors is the maximum number of objects whose parents are looked up while searching for one
// object's ancestors.
const maxAncestors = 1000

// Ancestry finds the ancestors of managed objects in the inventory hierarchy, and caches the results.
// The cache is never invalidated, so use a new Ancestry for each batch of messages.
type Ancestry struct {
	Parents     func(ids.Object) ([]groups.Link, error)
	DevicesOnly bool // follow only child-device relations, and not child-asset relations

	known map[ids.Object][]ids.Object
}

// Of returns the managed object that a message concerns, followed by its ancestors, possibly with
// duplicates. For an event or an alarm, it starts from the parents that were recorded when the change
// was committed, because the object may have been deleted since.
func (a *Ancestry) Of(m *feed.Message) ([]ids.Object, error) {
	if m.Kind&(changelog.Events|changelog.Alarms) == 0 {
		return a.withAncestors(m.Device)
	}
	found := []ids.Object{m.Device}
	for _, parent := range m.Parents {
		above, err := a.withAncestors(parent)
		if err != nil {
			return nil, err
		}
		found = append(found, above...)
	}
	return found, nil
}

// withAncestors returns the managed object o, followed by its current ancestors.
func (a *Ancestry) withAncestors(o ids.Object) ([]ids.Object, error) {
	if found, ok := a.known[o]; ok {
		return found, nil
	}
	found := []ids.Object{o}
	for i := 0; i < len(found) && i < maxAncestors; i++ {
		links, err := a.Parents(found[i])
		if err != nil {
			return nil, err
		}
		for _, l := range links {
			follows := l.Relation == platform.DeviceParents || l.Relation == platform.AssetParents && !a.DevicesOnly
			if follows && !slices.Contains(found, l.Other) {
				found = append(found, l.Other)
			}
		}
	}
	if a.known == nil {
		a.known = map[ids.Object][]ids.Object{}
	}
	a.known[o] = found
	return found, nil
}
