package streams

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/relations"
)

// API is a part of the platform's API whose changes its two protocols deliver.
type API struct {
	Name         string // in channels and filters
	Kind         changelog.Kinds
	WithChildren bool // also the changes of the devices and assets below an object
}

// APIs are all of them.
var APIs = []API{
	{"measurements", changelog.Measurements, false},
	{"events", changelog.Events, false},
	{"alarms", changelog.Alarms, false},
	{"operations", changelog.Operations, false},
	{"managedobjects", changelog.Devices, false},
	{"eventsWithChildren", changelog.Events, true},
	{"alarmsWithChildren", changelog.Alarms, true},
}

// FindAPI returns the API of that name.
func FindAPI(name string) (API, bool) {
	if i := slices.IndexFunc(APIs, func(a API) bool { return a.Name == name }); i >= 0 {
		return APIs[i], true
	}
	return API{}, false
}

// ActionName returns the platform's word for an action.
func ActionName(a changelog.Action) string {
	switch a {
	case changelog.Created:
		return "CREATE"
	case changelog.Deleted:
		return "DELETE"
	}
	return "UPDATE"
}

// LostKinds returns the kinds of the changes that a gap or an unreadable change stands for, and 0 for
// any other message.
func LostKinds(m *feed.Message) changelog.Kinds {
	if m.Type == feed.TypeUnreadable {
		return m.Kind
	}
	if m.Type != feed.TypeGap {
		return 0
	}
	var gap feed.GapData
	_ = json.Unmarshal(m.Data, &gap) // without kinds it concerns all
	kinds, _ := changelog.ParseKinds(gap.Kinds...)
	return cmp.Or(kinds, changelog.AllKinds)
}

// Member returns a member of a message's data as JSON, or nil.
func Member(m *feed.Message, name string) json.RawMessage {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(m.Data, &members) // Data is a JSON object
	return members[name]
}

// maxAncestors bounds the objects that are visited above one object.
const maxAncestors = 1000

// Ancestry finds the objects above a device, and remembers them. Use one for a batch of messages.
type Ancestry struct {
	Parents     func(ids.Object) ([]relations.Link, error)
	DevicesOnly bool // follow only child devices, and not child assets too

	known map[ids.Object][]ids.Object
}

// Of returns the object of a message, and then the objects above it; some may come twice. An event or
// alarm has the parents of the time of its commit, because its object may have been deleted since.
func (a *Ancestry) Of(m *feed.Message) ([]ids.Object, error) {
	if m.Kind&(changelog.Events|changelog.Alarms) == 0 {
		return a.climb(m.Device)
	}
	found := []ids.Object{m.Device}
	for _, parent := range m.Parents {
		above, err := a.climb(parent)
		if err != nil {
			return nil, err
		}
		found = append(found, above...)
	}
	return found, nil
}

// climb returns the object itself, and then the objects that are above it now.
func (a *Ancestry) climb(o ids.Object) ([]ids.Object, error) {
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
