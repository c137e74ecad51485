package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// lineAfter returns the line of the device that replaces old. It is nil until the format level allows lines.
func (v view) lineAfter(old *records) (line search.Predecessors, err error) {
	if v.env.FormatLevel() < format.Ninth {
		return nil, nil
	}
	for device := old; device != nil && len(line) <= search.MaxPredecessors; {
		described := search.DescribeDevice([]byte(device.Record.Name), []byte(device.Record.Settings.Fragments))
		line = append(line, search.Predecessor{ID: device.ID.Object(), Endpoint: described.Endpoint, Serial: described.Serial})
		if earlier := device.Record.Replacement().Previous.Line; len(earlier) > 0 {
			line = append(line, earlier...)
			break
		}
		p, err := v.pairOf(device, true) // a replacement by an earlier release has no line
		if err != nil {
			return nil, err
		}
		device = p.old
	}
	if len(line) > search.MaxPredecessors {
		return nil, api.Refuse(api.ErrUnprocessable, "The place of %q has already had %d replacements, which is the limit. "+
			"Suspend that device, and set up the new one as a device of its own.", old.Record.Name, search.MaxPredecessors)
	}
	return line, nil
}

// Successors returns the endpoint names of the devices whose lines contain the device with the given endpoint name or ID. If
// the fleet is narrowed to a scope, it stops at the first device outside that scope.
func (f *Fleet) Successors(ctx context.Context, name string) (endpoints []string, err error) {
	endpoints, _, err = f.request().followLines(name)
	if !errors.Is(err, api.ErrNotFound) {
		return endpoints, err
	}
	if f.scope != nil || f.env.FormatLevel() < format.Ninth {
		return nil, nil
	}
	// The device may have been deleted, so that only the lines of its successors still have it.
	line := search.Word{Key: search.Line, Values: []search.Value{{Text: name}}}
	found, err := f.Find(ctx, search.Search{Words: []search.Word{line}, Order: search.New, NamesOnly: true}, api.Page{Size: search.MaxPredecessors})
	for _, d := range slices.Backward(found.Devices) {
		endpoints = append(endpoints, d.Endpoint)
	}
	return endpoints, err
}

// UnfollowedReplacement returns the endpoint names of the replacement at which Successors ends because an earlier release has
// recorded it without a line. Both are empty if there is no such replacement.
func (f *Fleet) UnfollowedReplacement(_ context.Context, name string) (old, successor string, err error) {
	_, p, err := f.request().followLines(name)
	if p == nil {
		return "", "", unlessGone(err)
	}
	return p.old.Record.Name, p.successor.Record.Name, err
}

// followLines returns api.ErrNotFound if no device has the given endpoint name or ID.
func (v view) followLines(name string) (endpoints []string, withoutLine *devicePair, err error) {
	device, found, err := v.records(v.env.Key.Endpoint(name))
	if id, notID := ids.ParseObject(name); err == nil && !found && notID == nil {
		device, found, err = v.records(id.Endpoint())
	}
	if err != nil || !found {
		return nil, nil, cmp.Or(err, api.ErrNotFound)
	}
	for next := &device; next != nil && len(endpoints) <= search.MaxPredecessors; {
		isVisible, err := v.isInScope(next.ID.Object())
		if err != nil || !isVisible {
			return endpoints, nil, err
		}
		if next != &device {
			endpoints = append(endpoints, next.Record.Name)
		}
		p, err := v.pairOf(next, false)
		if err != nil || !p.isTakenOver() {
			return endpoints, nil, err
		}
		if len(p.successor.Record.Replacement().Previous.Line) == 0 {
			return endpoints, &p, nil
		}
		next = p.successor
	}
	return endpoints, nil, nil
}
