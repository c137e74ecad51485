package fleet

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

// devicePair holds the two devices of a replacement. A device is nil if it has been deleted, or has left the tenant.
type devicePair struct {
	old, successor *records
	at             int64 // Unix milliseconds; 0 if there is no such replacement
}

func (p devicePair) linkTo(r *records) replacement.Link {
	return replacement.Link{Device: r.ID.Object(), Created: r.Record.Created.UnixMilli(), At: p.at}
}

// isRetired reports whether the old device exists and records this replacement.
func (p devicePair) isRetired() bool {
	return p.old != nil && (p.successor == nil || p.old.Record.Replacement().Next.Link == p.linkTo(p.successor))
}

// isTakenOver reports whether the new device exists and records this replacement.
func (p devicePair) isTakenOver() bool {
	return p.successor != nil && (p.old == nil || p.successor.Record.Replacement().Previous.Link == p.linkTo(p.old))
}

// state compares both records, because a backup can have caught the two shards at different steps.
func (p devicePair) state() replacement.State {
	if p.old == nil {
		return replacement.Completed
	}
	stored := p.old.Record.Replacement().Next.State
	if !p.isRetired() || stored == replacement.Completed && p.successor != nil && !p.isTakenOver() {
		return replacement.Unfinished
	}
	return stored
}

// pairOf returns the replacement in which a device is the old one, or the new one if isNew is true.
func (v view) pairOf(device *records, isNew bool) (devicePair, error) {
	link := device.Record.Replacement().Next.Link
	if isNew {
		link = device.Record.Replacement().Previous.Link
	}
	if link.At == 0 {
		return devicePair{}, nil
	}
	p := devicePair{old: device, at: link.At}
	other, found, err := v.records(link.Device.Endpoint())
	if found && p.linkTo(&other) == link {
		p.successor = &other
	}
	if isNew {
		p.old, p.successor = p.successor, p.old
	}
	return p, err
}

// maxClockLead is how far the time of a replacement may lie in the future, because the client's clock may be fast.
const maxClockLead = time.Minute

// planReplacement reads both devices, chooses the time, and checks that the replacement is allowed.
func (v view) planReplacement(a *replaceArgs, now time.Time) (p devicePair, err error) {
	old, err := v.requireDevice(a.Old)
	successor, unread := v.requireDevice(a.New)
	if err = cmp.Or(err, unread); err != nil {
		return p, err
	}
	earlier, err := v.pairOf(&old, true)
	if err != nil {
		return p, err
	}
	ofOld := old.Record.Replacement()
	ofNew := successor.Record.Replacement()
	p = devicePair{&old, &successor, cmp.Or(ofOld.Next.At, ofNew.Previous.At, cmp.Or(a.At, now).UnixMilli())}
	oldName := old.Record.Name
	newName := successor.Record.Name
	invalid := api.ErrUnprocessable
	conflict := api.ErrConflict
	stamp := func(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339Nano) }
	switch {
	case a.Old == a.New:
		err = api.Refuse(invalid, "A device cannot replace itself.")
	case successor.Contact.Gateway == old.ID:
		err = api.Refuse(invalid, "A gateway cannot be replaced by one of its own end devices.")
	case a.At.After(now.Add(maxClockLead)):
		err = api.Refuse(invalid, "The time %s is in the future. Check its time zone, or record the replacement "+
			"after the devices have been exchanged.", a.At.Format(time.RFC3339))
	case p.at <= 0:
		err = api.Refuse(invalid, "The time of a replacement must be after 1 January 1970.")
	case ofOld.IsReplaced() && !p.isRetired():
		err = api.Refuse(conflict, "%q has already been replaced by another device. Undo that replacement first, "+
			"or replace the device that is in service now.", oldName)
	case ofNew.IsReplaced() && !p.isTakenOver():
		err = api.Refuse(conflict, "%q has itself been replaced, so it cannot replace a device. To return it to "+
			"service, undo its replacement.", newName)
	case ofNew.IsReplacement() && !p.isTakenOver():
		err = api.Refuse(conflict, "%q already replaces another device. Undo that replacement first.", newName)
	case !a.At.IsZero() && a.At.UnixMilli() != p.at:
		err = api.Refuse(conflict, "This replacement is already recorded for %s. To keep that time, repeat the "+
			"request without a time. To change it, undo the replacement first.", stamp(p.at))
	case earlier.state() != replacement.Completed:
		err = api.Refuse(conflict, "The replacement of %q by %q was interrupted. Repeat or undo it first.",
			earlier.old.Record.Name, oldName)
	case p.at < earlier.at:
		err = api.Refuse(invalid, "The time must not be before %s, when %q went into service.", stamp(earlier.at), oldName)
	}
	return p, err
}

// planUndo returns the devices that an undo must change.
func (v view) planUndo(a *replaceArgs) (undo devicePair, err error) {
	device, err := v.requireDevice(cmp.Or(a.Old, a.New))
	if err != nil {
		return undo, err
	}
	p, err := v.pairOf(&device, a.New != 0)
	if p.isRetired() {
		undo.old = p.old
	}
	if p.isTakenOver() {
		undo.successor = p.successor
	}
	if err == nil && undo.successor != nil && p.successor.Record.Replacement().IsReplaced() {
		err = api.Refuse(api.ErrConflict, "The new device %q has itself been replaced. Undo that later "+
			"replacement first.", p.successor.Record.Name)
	}
	return undo, err
}

// warnings names what a person should check about a replacement, apart from what it overwrites.
func (p devicePair) warnings(ownGroups int) (list []string) {
	name := p.successor.Record.Name
	if ownGroups > 0 {
		list = append(list, name+" also stays in the groups that it was in before, and its consumption after the exchange counts for them too.")
	}
	if p.successor.Contact.Suspended {
		list = append(list, name+" is suspended, and cannot connect until you resume it.")
	}
	if p.old.Contact.AsGateway != 0 {
		list = append(list, p.old.Record.Name+" is a gateway, and its end devices stay with it. Replace each of them "+
			"when it has appeared behind the new gateway.")
	}
	return list
}

// Replacement returns the replacements in which a device takes part. If the fleet is narrowed to a scope, a device
// outside the scope is treated like one that does not exist.
func (f *Fleet) Replacement(_ context.Context, id ids.Object) (shown replacement.View, err error) {
	v := f.request()
	device, found, err := v.records(id.Endpoint())
	if found && v.scope != nil {
		found, err = v.isMember(v.graph(), id)
	}
	if err != nil || !found {
		return shown, missing(err, found, id)
	}
	shown.Replaces, err = v.showOther(&device, true)
	if err == nil {
		shown.ReplacedBy, err = v.showOther(&device, false)
	}
	return shown, err
}

// showOther returns the API's form of the result of pairOf, or nil if there is no such replacement.
func (v view) showOther(device *records, isNew bool) (*replacement.Other, error) {
	p, err := v.pairOf(device, isNew)
	if err != nil || p.at == 0 {
		return nil, err
	}
	other := p.successor
	if isNew {
		other = p.old
	}
	visible := other != nil
	if visible && v.scope != nil {
		visible, err = v.isMember(v.graph(), other.ID.Object())
	}
	shown := &replacement.Other{At: time.UnixMilli(p.at).UTC(), State: p.state()}
	if visible {
		shown.ID = other.ID.Object().String()
		shown.Endpoint = other.Record.Name
	}
	return shown, err
}
