package fleet

import (
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/service/groups"
)

// candidate is an object that is held against a selection. What a device shows
// takes longer to make than to look at, so it is made when it is asked for: most
// queries ask for less.
type candidate struct {
	id      ids.Object
	made    *platform.ManagedObject
	view    view
	records records
	now     time.Time
	turn    *turn
	failed  error // of In

	parsed    bool
	fragments platform.Fragments // of own
}

// candidate reads an object. The result is valid until the next call.
func (t *turn) candidate(id ids.Object) (*candidate, bool, error) {
	var (
		r     records
		found bool
		err   error
	)
	if !t.q.Things || t.q.What.IDs != nil { // otherwise the ID is that of an object that is no device
		r, found, err = t.records(id.Endpoint())
	}
	if err != nil {
		return nil, false, err
	}
	c := &t.current
	*c = candidate{id: id, view: t.view, records: r, now: t.now, turn: t}
	if !found {
		var m platform.ManagedObject
		m, found, err = t.other(id)
		c.made = &m
	}
	return c, found, err
}

// shown is all of it.
func (c *candidate) shown() *platform.ManagedObject {
	if c.made == nil {
		m := c.view.managedObject(c.records, c.now)
		c.made = &m
	}
	return c.made
}

// name returns the object's name, for which nothing has to be made.
func (c *candidate) name() string {
	if c.made != nil {
		return c.made.Name
	}
	return deviceName(c.records.Record.Name, []byte(c.records.Record.Settings.Fragments))
}

// matches leaves the IDs out, by which the object was found.
func (c *candidate) matches(s *filter.Selection) bool {
	return s.Query.Match(c) && (s.Text == "" || filter.Managed{ManagedObject: c.shown()}.Begins(s.Text))
}

// Value implements filter.Object: what managedObject would show under the name.
func (c *candidate) Value(name string) filter.Value {
	if c.made == nil {
		if v, known := c.atHand(name); known {
			return v
		}
	}
	return filter.Managed{ManagedObject: c.shown()}.Value(name)
}

// atHand is what a device shows under names for which nothing has to be made.
func (c *candidate) atHand(name string) (v filter.Value, known bool) {
	switch name {
	case "id":
		return filter.TextValue(c.id.String()), true
	case "creationTime":
		return filter.TimeValue(c.records.Record.Created), true
	case "lastUpdated":
		return filter.TimeValue(c.records.Updated()), true
	}
	if raw := c.own().Get(name); raw != nil {
		v = filter.JSONValue(raw)
		return v, v.Kind() == filter.Text && string(raw) != `""` // others mean nothing under some names
	}
	switch endpoint := c.records.Record.Name; name {
	case "type":
		return filter.TextValue(deviceType), true
	case "name", "lwm2mEndpoint":
		return filter.TextValue(endpoint), endpoint != ""
	case "owner":
		return filter.Value{}, true
	case "c8y_IsDevice":
		return isDevice, true
	}
	return filter.Value{}, false
}

// In implements filter.Grouped. Its own parents an object knows here; those of groups are
// read wherever they are.
func (c *candidate) In(group ids.Object, below bool) (in bool) {
	if member, err := c.turn.isVisibleParent(group); err != nil || !member {
		c.failed = errors.Join(c.failed, err)
		return false // a group outside the view's scope is treated like a nonexistent one
	}
	if !below { // versions of firmware are additions
		for _, r := range []platform.Relation{platform.AssetParents, platform.AdditionParents} {
			stamp, err := c.view.graph().Stamp(groups.Link{Object: c.id, Relation: r, Other: group})
			if c.failed = errors.Join(c.failed, err); stamp != 0 {
				return true
			}
		}
		return false
	}
	c.turn.preloadAncestors(c.id)
	in, _, err := c.turn.climb.Reaches(c.id, group)
	c.failed = errors.Join(c.failed, err)
	return in
}

// own are the fragments that clients gave the device.
func (c *candidate) own() platform.Fragments {
	if text := c.records.Record.Settings.Fragments; !c.parsed && text != "" {
		c.fragments, _ = platform.ParseFragments([]byte(text)) // as of managedObject
		c.fragments = c.fragments.WithoutDeviceKeys()
	}
	c.parsed = true
	return c.fragments
}

var isDevice = filter.JSONValue([]byte("{}"))
