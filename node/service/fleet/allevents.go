package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// deviceEvent is a lifecycle event together with its device.
type deviceEvent struct {
	lifecycle.Event
	device ids.Object
	ring   lifecycle.Ring
}

// compare orders device events newest first. Ties are broken by the device ID, the ring buffer that stores
// the event, and the event's number. The order is thus total, which a pagination cursor requires.
func (a deviceEvent) compare(b deviceEvent) int {
	return cmp.Or(b.At.Compare(a.At), cmp.Compare(b.device, a.device), cmp.Compare(b.ring, a.ring), cmp.Compare(b.Number, a.Number))
}

// cursor returns the pagination cursor for a list that continues after this event.
func (a deviceEvent) cursor() string {
	return fmt.Sprintf("%d-%s", a.At.UnixMilli(), eventID(a.device, &a.Event))
}

// parseEventCursor decodes a pagination cursor into the event after which the list continues. It
// returns nil for an empty cursor, and api.ErrBadRequest for a malformed cursor.
func parseEventCursor(text string) (*deviceEvent, error) {
	if text == "" {
		return nil, nil
	}
	var ms int64
	var id string
	if n, err := fmt.Sscanf(text, "%d-%s", &ms, &id); err == nil && n == 2 {
		if device, ring, number, err := parseEventID(id); err == nil {
			return &deviceEvent{lifecycle.Event{At: time.UnixMilli(ms), Number: number}, device, ring}, nil
		}
	}
	return nil, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", text)
}

// listAllEvents returns a page of the lifecycle events of all the tenant's devices. No index orders these
// events by time, so it scans all of them and keeps only enough to reach the end of the page. The scan is as
// expensive as a sorted inventory query, and is subject to the same limits.
func (f *Fleet) listAllEvents(ctx context.Context, filter api.EventFilter, p api.Page) (list api.List[platform.Event], err error) {
	after, err := parseEventCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	skip := p.Skip
	if after != nil {
		skip = 0
	}
	if skip > maxPlaces-int64(p.Size) {
		return list, api.Refuse(api.ErrUnprocessable,
			"Only the first %d events of all devices can be reached by page number. "+
				"Specify a source or a date range, or follow the links from the first page.", maxPlaces)
	}
	release, err := f.sorting.Take(ctx, f.whose.tenant)
	if err != nil {
		return list, err
	}
	defer release()
	compare := deviceEvent.compare
	if filter.Revert {
		compare = func(a, b deviceEvent) int { return b.compare(a) }
	}
	keep := int(skip) + p.Size + 1 // one extra event shows whether there is a next page
	var events []deviceEvent
	v := f.request()
	for shard := range ids.Shard(v.env.Shards) {
		err := v.scanEvents(ctx, shard, filter, func(e deviceEvent) {
			list.Total++
			if after != nil && compare(e, *after) <= 0 {
				return
			}
			events = append(events, e)
			if len(events) >= 2*keep { // sorting only occasionally keeps both time and memory low
				slices.SortFunc(events, compare)
				events = events[:keep]
			}
		})
		if err != nil {
			return api.List[platform.Event]{}, err
		}
	}
	slices.SortFunc(events, compare)
	events = events[min(int(skip), len(events)):]
	if len(events) > p.Size {
		events = events[:p.Size]
		list.Cursor = events[p.Size-1].cursor()
	}
	names := map[ids.Object]string{}
	for _, e := range events {
		name, known := names[e.device]
		if !known {
			m, _, err := v.object(e.device, time.Now())
			if err != nil {
				return api.List[platform.Event]{}, err
			}
			name = m.Name
			names[e.device] = m.Name
		}
		list.Items = append(list.Items, shownEvent(e.device, name, &e.Event))
	}
	return list, nil
}

// scanEvents calls visit for each of the tenant's lifecycle events in the shard that matches the
// filter. A device's events are stored next to each other, so each device's tenant is looked up only
// once.
func (v view) scanEvents(ctx context.Context, shard ids.Shard, f api.EventFilter, visit func(deviceEvent)) error {
	var device ids.Endpoint
	var owned, lookedUp bool
	return wire.EachRecord(v.state, shard, wire.ClassEvent, nil, func(key, value []byte) error {
		e, err := lifecycle.Parse(value)
		id, keyErr := ids.ParseEndpoint(key)
		err = errors.Join(err, keyErr, ctx.Err())
		if err != nil || !matchesEventFilter(&e, f) {
			return err
		}
		if !lookedUp || id != device {
			device = id
			lookedUp = true
			_, owned, err = v.records(id)
			if err != nil {
				return err
			}
		}
		if owned {
			visit(deviceEvent{e, id.Object(), e.Type.Ring()})
		}
		return nil
	})
}

func matchesEventFilter(e *lifecycle.Event, f api.EventFilter) bool {
	return (f.Type == "" || f.Type == e.Type.String()) && !e.At.Before(f.From) && (f.To.IsZero() || e.At.Before(f.To))
}
