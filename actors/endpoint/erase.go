package endpoint

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/diary"
)

// Erase is the event that begins the erasure of what a device has reported and done before a time. It stores the
// cut-off, and erases the device's small records in the same commit. Its caller erases the history.
//
// If the tenant does not have the device, only the tenant's cut-off is written.
type Erase struct {
	Tenant   string
	Endpoint string // the device's name
	Until    time.Time
	Former   []history.FormerTenant // moves that the shard may not know of, because it was restored from a backup
	Reply    func(error)
}

func (ev *Erase) refuse(err error) { ev.Reply(err) }

func (ev *Erase) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	tenant, tenantErr := e.tenant()
	c, err := history.ReadCutoff(e.shard.state(), e.shard.ID, ev.Tenant, e.id.Object())
	fx.Fail(cmp.Or(tenantErr, err))
	if fx.Failed != nil {
		return
	}
	began := e.shard.Env.RecordTime(now)
	created := began
	isOurs := tenant == ev.Tenant
	if isOurs && e.known {
		created = e.reg().Created
	}
	c.Endpoint = ev.Endpoint
	moves := slices.Clone(c.Former)
	c.Begin(began, ev.Until, created)
	if !isOurs && e.known {
		// Another tenant has the name, and alone decides about the former tenants. That also holds if its device is a
		// new one, which can have readings for any past time. An archive cannot tell them from those of the old device.
		c.Former = moves
	}
	for _, former := range ev.Former {
		c.AddFormer(former)
	}
	fx.Fail(e.shard.Data().PutCutoff(ev.Tenant, e.id.Object(), &c, &fx.Batch))
	if isOurs {
		e.changeDiary(now, fx, func(d *diary.Device) { d.TrimBefore(c.Until) })
		eraseState(e, now, c.Until, fx)
	}
	e.recording = nil // it remembers the previous cut-off
}

// RememberMisdated is the event that adds spans to a cut-off, before its caller erases their data. They apply once an [Erase]
// has raised the cut-off. An erasure that is requested again after a failure would no longer find them.
type RememberMisdated struct {
	Tenant   string
	Endpoint string // the device's name
	Spans    history.Misdated
	Reply    func(error)
}

func (ev *RememberMisdated) refuse(err error) { ev.Reply(err) }

func (ev *RememberMisdated) handle(e *Endpoint, _ time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	c, err := history.ReadCutoff(e.shard.state(), e.shard.ID, ev.Tenant, e.id.Object())
	fx.Fail(err)
	if err != nil || e.shard.Env.FormatLevel() < format.Ninth {
		return
	}
	c.Endpoint = ev.Endpoint
	c.Misdated = c.Misdated.With(ev.Spans)
	fx.Fail(e.shard.Data().PutCutoff(ev.Tenant, e.id.Object(), &c, &fx.Batch))
	e.recording = nil // it may hold the previous record
}

// eraseState erases what the device's own records hold of the time before until.
func eraseState(e *Endpoint, now, until time.Time, fx *Effects) {
	if !e.known {
		return
	}
	eraseValues(e, until, fx)
	hasFields, err := e.hasFields()
	fx.Fail(err)
	if hasFields {
		e.changeFields(fx, func(s *decoder.State) { s.EraseBefore(until) })
	}
	e.rules().EraseBefore(now, until, fx)
	e.gateway().EraseWaiting(until, fx)
	fx.Replies = append(fx.Replies, e.shard.ForgetLost)
	fx.Fail(e.shard.Decoding().DropBefore(e.reg().Tenant, e.id.Object(), until, &fx.Batch))
	fx.Fail(eraseLifecycle(e, until, &fx.Batch))
	e.at.Beats.EraseBefore(e.at.LastContact, until)
	e.saveContact = true
	e.connOwner().forgetMessages(fx)
	e.objectChanged() // replaces the erased entries of the change log
}

// EachValueBefore calls visit for each of a device's last values that has arrived before until, or is dated before it.
func EachValueBefore(s wire.Scanner, shard ids.Shard, id ids.Endpoint, until time.Time, visit func(lwm2m.Path, *LastValue)) error {
	return EachIntactValue(s, shard, id, func(p lwm2m.Path, v *LastValue) {
		if v.isBefore(until) {
			visit(p, v)
		}
	})
}

func (v *LastValue) isBefore(until time.Time) bool { return v.earliestTime().Before(until) }

// earliestTime returns the time of the value's arrival or the time at which it is dated, whichever is earlier.
func (v *LastValue) earliestTime() time.Time {
	if v.Received.Before(v.Time()) {
		return v.Received
	}
	return v.Time()
}

// EachIntactValue calls visit for each of a device's last values that can be decoded.
func EachIntactValue(s wire.Scanner, shard ids.Shard, id ids.Endpoint, visit func(lwm2m.Path, *LastValue)) error {
	prefix := wire.EndpointKey(id)
	return wire.EachRecord(s, shard, wire.ClassValue, prefix, func(key, record []byte) error {
		p, _, pathErr := lwm2m.ParseStoredPath(key[len(prefix):])
		v, err := ParseLastValue(record)
		if errors.Join(pathErr, err) == nil { // nothing shows a damaged value
			visit(p, &v)
		}
		return nil
	})
}

func eraseValues(e *Endpoint, until time.Time, fx *Effects) {
	s := &e.reg().Settings
	erased := map[lwm2m.Path]bool{}
	fx.Fail(EachIntactValue(e.shard.state(), e.shard.ID, e.id, func(p lwm2m.Path, v *LastValue) {
		e.rememberStoppedClock(v, until)
		if !v.isBefore(until) {
			return
		}
		erased[p] = true
		eraseOverwrittenPosition(e, p, v.Value)
		if isSourceOfPosition(storedFragments(s.Fragments).Get(positionFragment), p, v.Value) {
			s.Fragments = string(storedFragments(s.Fragments).Without(positionFragment).Append(nil))
			e.saveRegistration = true
		}
	}))
	e.dropValues(fx, func(p lwm2m.Path) bool { return erased[p] })
}

// eraseOverwrittenPosition forgets the position that undoing a replacement would restore, if it stems from an erased value.
func eraseOverwrittenPosition(e *Endpoint, p lwm2m.Path, erased lwm2m.Value) {
	record := e.reg().Replacement()
	if !isSourceOfPosition([]byte(record.Previous.Before[positionFragment]), p, erased) {
		return
	}
	record.Previous.Before = maps.Clone(record.Previous.Before)
	delete(record.Previous.Before, positionFragment)
	e.reg().setReplacement(record)
	e.saveRegistration = true
}

// isSourceOfPosition reports whether a last value is the latitude of a position, which is given as a fragment. Any other
// position is newer, or was entered by a user.
func isSourceOfPosition(fragment []byte, p lwm2m.Path, reported lwm2m.Value) bool {
	const locationObject, latitudeResource = 6, 0
	const tolerance = 1e-5 // in degrees; about a metre
	if p.Object() != locationObject || p.Resource() != latitudeResource {
		return false
	}
	var position struct{ Lat float64 }
	malformed := json.Unmarshal(fragment, &position)
	latitude, err := reported.As(lwm2m.KindFloat)
	return errors.Join(malformed, err) == nil && math.Abs(position.Lat-latitude.Float64()) < tolerance
}

// EachLifecycleEventBefore calls visit with the key of each event in the life of a device that lies before until.
func EachLifecycleEventBefore(s wire.Scanner, shard ids.Shard, id ids.Endpoint, until time.Time, visit func(key []byte)) error {
	return wire.EachRecord(s, shard, wire.ClassEvent, wire.EndpointKey(id), func(key, record []byte) error {
		event, _ := lifecycle.Parse(record) // a damaged event has no time, and counts as old
		if event.At.Before(until) {
			visit(key)
		}
		return nil
	})
}

func eraseLifecycle(e *Endpoint, until time.Time, b *wire.Batch) error {
	return EachLifecycleEventBefore(e.shard.state(), e.shard.ID, e.id, until, func(key []byte) { b.Delete(wire.ClassEvent, key) })
}

// FinishErasure is the event that marks an erasure as finished, unless another one has begun or the device has moved in
// the meantime. If the device has arrived after the erasure began, the event also erases its small records.
type FinishErasure struct {
	Done  *history.StoredCutoff
	Reply func(error)
}

func (ev *FinishErasure) refuse(err error) { ev.Reply(err) }

func (ev *FinishErasure) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	c, err := history.ReadCutoff(e.shard.state(), e.shard.ID, ev.Done.Tenant, e.id.Object())
	fx.Fail(err)
	moved := lastMove(&c)
	isSame := c.Until.Equal(ev.Done.Until) && c.Erased.Equal(ev.Done.Erased) && moved.Equal(lastMove(&ev.Done.Cutoff))
	if !c.IsUnfinished || !isSame {
		return
	}
	c.IsUnfinished = false
	fx.Fail(e.shard.Data().PutCutoff(ev.Done.Tenant, e.id.Object(), &c, &fx.Batch))
	if e.known && e.reg().Tenant == ev.Done.Tenant && !moved.Before(c.Erased) {
		eraseState(e, now, c.Until, fx)
	}
	e.recording = nil
}
