package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/desired"
	"dormouse/internal/participant"
)

// KeepProfile binds the device to a revision, in place of the one that it has kept. Strikes and
// exemptions end. The device is read and written as soon as it listens. It needs format level 3.
type KeepProfile struct {
	Revision   desired.Revision
	ReportOnly bool
	Reply      func(error)
}

// StopKeeping ends the desired state of a device. It is refused with ErrNotFound if there is none.
type StopKeeping struct{ Reply func(error) }

func (ev *KeepProfile) refuse(err error) { ev.Reply(err) }
func (ev *StopKeeping) refuse(err error) { ev.Reply(err) }

func (ev *KeepProfile) handle(e *Endpoint, now time.Time, fx *Effects) {
	err := e.admitProfile(now, ev)
	if err == nil {
		e.bindProfile(now, &ev.Revision, ev.ReportOnly, fx).Ask()
	}
	replyError(ev.Reply, err, fx)
}

func (ev *StopKeeping) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.kept() == nil {
		replyError(ev.Reply, fmt.Errorf("%w: the device keeps no profile", ErrNotFound), fx)
		return
	}
	e.cancelRepair(now, "the device keeps the profile no more", fx)
	e.dropDesired(now, fx)
	replyError(ev.Reply, nil, fx)
}

// admitProfile refuses a profile that no repair could write, such as one that breaks a validation rule.
func (e *Endpoint) admitProfile(now time.Time, ev *KeepProfile) error {
	switch {
	case !e.known:
		return ErrNotFound
	case ev.ReportOnly:
		return nil
	}
	return e.admit(now, &Submit{Text: desired.New(now, &ev.Revision, false).FullCommand()})
}

// keepProfile binds a device that has succeeded in a campaign. If the campaign wrote to it, that is
// the first of the three writes.
func (e *Endpoint) keepProfile(now time.Time, keep *participant.Keep, wrote bool, fx *Effects) {
	if e.shard.Env.Revision == nil {
		return
	}
	r, found, err := e.shard.Env.Revision(e.reg().Tenant, keep.Revision)
	if !found {
		fx.fail(err)
		fx.notice(OperationFailed, e.name(), fmt.Sprintf("there is no revision %d of the profile to keep", keep.Revision))
		return
	}
	k := e.bindProfile(now, &r, keep.ReportOnly, fx)
	if wrote {
		k.Wrote(now)
	}
	k.Judge(now, e.shard.Env.Settings().RepairPace())
	k.RecheckUnseen()
}

// bindProfile begins to keep a revision, with the last values as what was seen.
func (e *Endpoint) bindProfile(now time.Time, r *desired.Revision, reportOnly bool, fx *Effects) *desired.Kept {
	e.cancelRepair(now, "the device keeps a profile anew", fx)
	k := desired.New(now, r, reportOnly)
	k.LastBefore = e.shard.lastOperation
	k.List(now, e.reg().Objects.Objects)
	stored, err := keptValues(e.shard.Env.State, e.shard.ID, e.id, k)
	if fx.fail(err); !e.readValues() {
		fx.fail(errValues)
	}
	for p, known := range e.values { // these include what is not committed yet
		v, isStored := stored[p]
		isNewer := !isStored || known.value != newKnownValue(0, v.Value).value || known.nanoseconds() >= v.Received.Add(time.Millisecond).UnixNano()
		switch {
		case isNewer && !known.long:
			k.See(p, known.value, false)
		case !isNewer && !v.Outdated:
			k.See(p, v.Value, false)
		}
	}
	e.keeping = &keeping{Kept: k}
	return k
}

// cancelRepair ends the open repair, if there is one.
func (e *Endpoint) cancelRepair(now time.Time, why string, fx *Effects) {
	if k := e.kept(); k != nil && k.Repair != 0 {
		if op := e.active(k.Repair); op != nil {
			e.abandon(op)
			e.end(now, op, operations.Failed, "cancelled: "+why, fx)
		}
	}
}

// keptValues reads the last values that a device has stored for the settings of a profile.
func keptValues(state State, shard ids.Shard, id ids.Endpoint, k *desired.Kept) (map[lwm2m.Path]LastValue, error) {
	values, prefix := map[lwm2m.Path]LastValue{}, wire.EndpointKey(id)
	err := state.Scan(shard, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
		p, _, err := lwm2m.ParseStoredPath(key[len(prefix):])
		if err != nil {
			return true
		}
		for range k.At(p) {
			if v, err := ParseLastValue(record); err == nil {
				values[p] = v
			}
		}
		return true
	})
	return values, err
}

// ProfileCommand returns the command that writes the values of a revision which a device is not
// known to have, and reads them back. It is "" if the device has them all. It reads what this node
// has committed.
func (e *Env) ProfileCommand(now time.Time, id ids.Endpoint, r *desired.Revision) (string, error) {
	k, shard := desired.New(now, r, false), e.Shards.Of(id)
	record, found, err := e.State.Get(shard, wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return k.FullCommand(), err
	}
	registration, err := ParseRegistration(record)
	if err != nil {
		return "", err
	}
	k.List(now, registration.Objects.Objects)
	stored, err := keptValues(e.State, shard, id, k)
	for p, v := range stored {
		if !v.Outdated {
			k.See(p, v.Value, false)
		}
	}
	k.Judge(now, e.Settings().RepairPace())
	return k.FullCommand(), err
}
