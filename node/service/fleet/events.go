package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/listing"
)

// eventID names an event: the device, the ring and the number in it.
func eventID(device ids.Object, e *lifecycle.Event) string {
	return fmt.Sprintf("%s-%d-%d", device, e.Type.Ring(), e.Number)
}

// parseEventID reads what eventID made, and nothing else.
func parseEventID(id string) (device ids.Object, ring lifecycle.Ring, number uint64, err error) {
	n, err := fmt.Sscanf(id, "%d-%d-%d", &device, &ring, &number)
	if err != nil || n != 3 || fmt.Sprintf("%s-%d-%d", device, ring, number) != id {
		err = noEvent(id)
	}
	return device, ring, number, err
}

func noEvent(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no event with ID %q. Only the newest %d events of each device are kept.", id, lifecycle.Places)
}

func shownEvent(device ids.Object, name string, e *lifecycle.Event) platform.Event {
	return platform.Event{ID: eventID(device, e), Type: e.Type.String(), Text: e.Text, Source: device, Name: name, Time: e.At, Created: e.At, Updated: e.At}
}

// Event implements api.Events.
func (f *Fleet) Event(_ context.Context, id string) (shown platform.Event, err error) {
	device, ring, number, err := parseEventID(id)
	if err != nil {
		return shown, err
	}
	v := f.request()
	r, found, err := v.records(device.Endpoint())
	var value []byte
	if err == nil && found {
		value, found, err = v.get(v.env.Shards.OfObject(device), wire.ClassEvent, lifecycle.Key(device.Endpoint(), ring, number))
	}
	var e lifecycle.Event
	if err == nil && found {
		e, err = lifecycle.Parse(value)
	}
	if err == nil && (!found || e.Number != number) {
		err = noEvent(id)
	}
	return shownEvent(device, endpointName(&r), &e), err
}

// endpointName is "" without records.
func endpointName(r *records) string {
	if r.Record == nil {
		return ""
	}
	return r.Record.Name
}

// Events implements api.Events. There are no more of a device than its rings have
// places: all are read and put in order.
func (f *Fleet) Events(ctx context.Context, filter api.EventFilter, p api.Page) (list api.List[platform.Event], err error) {
	if filter.Source == 0 {
		return f.listAllEvents(ctx, filter, p)
	}
	v := f.request()
	r, err := v.requireDevice(filter.Source)
	if err != nil {
		return list, err
	}
	all, err := v.eventsOf(ctx, r.ID, filter)
	if err != nil {
		return list, err
	}
	begun := p.Cursor == ""
	pager := listing.Pager[platform.Event]{Page: p, List: &list}
	for i := range all {
		shown := shownEvent(filter.Source, endpointName(&r), &all[i])
		if !begun {
			begun = shown.ID == p.Cursor
			pager.Before()
			continue
		}
		if !pager.Add(shown, func() string { return shown.ID }) {
			break
		}
	}
	if !begun {
		return api.List[platform.Event]{}, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list, or the event that it points to is no longer stored.", p.Cursor)
	}
	return list, nil
}

func (v view) eventsOf(ctx context.Context, id ids.Endpoint, f api.EventFilter) (all []lifecycle.Event, err error) {
	err = wire.EachRecord(v.state, v.env.Shards.Of(id), wire.ClassEvent, wire.EndpointKey(id), func(_, value []byte) error {
		e, err := lifecycle.Parse(value)
		err = errors.Join(err, ctx.Err())
		if err == nil && matchesEventFilter(&e, f) {
			all = append(all, e)
		}
		return err
	})
	slices.SortFunc(all, func(a, b lifecycle.Event) int {
		return cmp.Or(b.At.Compare(a.At), cmp.Compare(b.Type.Ring(), a.Type.Ring()), cmp.Compare(b.Number, a.Number))
	})
	if f.Revert {
		slices.Reverse(all)
	}
	return all, err
}

// objectServer is the Server object, whose resource 0 is the short server ID.
const objectServer = 1

// ServerInstance implements api.Events. A device with one server has one instance. Of
// several that one is meant which is known to have the short server ID of this server.
func (f *Fleet) ServerInstance(_ context.Context, device ids.Object) (uint16, error) {
	v := f.request()
	r, err := v.requireDevice(device)
	if err != nil {
		return 0, err
	}
	var instances []uint16
	for _, o := range r.Record.Objects.Objects {
		if o.Path.Object() == objectServer && o.Path.IsInstance() {
			instances = append(instances, o.Path.Instance())
		}
	}
	switch len(instances) {
	case 0:
		return 0, nil // it lists objects alone, or has not registered
	case 1:
		return instances[0], nil
	}
	short := int64(provision.DefaultShortServerID)
	if p, _, found, err := v.provisioned(device); err != nil {
		return 0, err
	} else if found {
		short = int64(p.Device.ShortServerID.Or(provision.DefaultShortServerID))
	}
	for _, instance := range instances {
		raw, found, err := v.get(v.env.Shards.OfObject(device), wire.ClassValue, wire.ValueKey(r.ID, lwm2m.NewPath(objectServer, instance, 0)))
		if err != nil {
			return 0, err
		}
		if last, err := endpoint.ParseLastValue(raw); found && err == nil && last.Value.Equal(lwm2m.Integer(short)) {
			return instance, nil
		}
	}
	return 0, api.Refuse(api.ErrUnprocessable, "The device has %d server accounts, and it is not known which of them has the short server ID %d. "+
		"Read /1 from the device first.", len(instances), short)
}
