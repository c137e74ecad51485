package fleet

import (
	"context"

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
func (f *Fleet) Successors(_ context.Context, name string) (endpoints []string, err error) {
	v := f.request()
	device, found, err := v.records(f.env.Key.Endpoint(name))
	if id, notID := ids.ParseObject(name); err == nil && !found && notID == nil {
		device, found, err = v.records(id.Endpoint())
	}
	if err != nil || !found {
		return nil, err
	}
	for next := &device; next != nil && len(endpoints) <= search.MaxPredecessors; {
		isVisible, err := v.isInScope(next.ID.Object())
		if err != nil || !isVisible {
			return endpoints, err
		}
		if next != &device {
			endpoints = append(endpoints, next.Record.Name)
		}
		p, err := v.pairOf(next, false)
		if err != nil || !p.isTakenOver() || len(p.successor.Record.Replacement().Previous.Line) == 0 {
			return endpoints, err
		}
		next = p.successor
	}
	return endpoints, nil
}
