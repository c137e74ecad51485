package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/desired"
	"dormouse/internal/domain/replacement"
)

// KeepProfile makes a revision of a profile the device's desired state, replacing any previous one. It resets the
// failed repair attempts and the exemptions. The server reads and writes the settings as soon as the device is
// reachable, and the device leaves older campaigns for profiles. KeepProfile needs format level 3.
type KeepProfile struct {
	Revision   desired.Revision
	ReportOnly bool
	Reply      func(error)
}

// StopKeeping removes a device's desired state. It fails with ErrNotFound if the device has none.
type StopKeeping struct{ Reply func(error) }

func (ev *KeepProfile) refuse(err error) { ev.Reply(err) }
func (ev *StopKeeping) refuse(err error) { ev.Reply(err) }

func (ev *KeepProfile) handle(e *Endpoint, now time.Time, fx *Effects) {
	err := e.profile().admitRevision(now, ev)
	if err == nil {
		ev.bind(e, now, fx)
	}
	replyError(ev.Reply, err, fx)
}

// bind makes ev.Revision the device's desired state, and schedules the Reads that check its settings. The caller must
// have validated the revision with admitRevision.
func (ev *KeepProfile) bind(e *Endpoint, now time.Time, fx *Effects) {
	k := desired.New(now, &ev.Revision, ev.ReportOnly)
	e.campaigns().ClaimForDesiredState(now, fx)
	e.profile().bind(now, k, e.shard.lastOperation, fx)
	e.profile().seedFromLastValues(k, fx)
	k.Ask()
}

func (ev *StopKeeping) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.profile().kept() == nil {
		replyError(ev.Reply, fmt.Errorf("%w: no profile is assigned to the device as its desired state", ErrNotFound), fx)
		return
	}
	e.profile().cancelRepair(now, "the profile is no longer the device's desired state", fx)
	e.profile().drop(now, fx)
	replyError(ev.Reply, nil, fx)
}

// admitRevision returns an error if the profile in ev cannot become the device's desired state. The device must exist
// and must not have been replaced. Unless ev.ReportOnly is set, the server must also accept a command that writes all
// of the profile's settings, so the settings must pass the validation rules.
func (e profileWork) admitRevision(now time.Time, ev *KeepProfile) error {
	switch {
	case !e.known:
		return ErrNotFound
	case isReplaced(e.Endpoint):
		return replacement.ErrReplaced
	case ev.ReportOnly:
		return nil
	}
	return e.admit(now, &Submit{Text: desired.New(now, &ev.Revision, false).FullCommand()})
}

// bind makes k the device's desired state, and cancels any repair operation for the previous one. A setting that a
// later operation writes becomes exempt from the profile. Operations with IDs up to lastBefore predate the profile and
// do not have that effect.
func (e profileWork) bind(now time.Time, k *desired.Kept, lastBefore ids.Operation, fx *Effects) {
	e.cancelRepair(now, "a new profile was assigned to the device as its desired state", fx)
	k.LastBefore = lastBefore
	k.List(now, e.reg().Objects.Objects)
	e.own.profile = &keeping{Kept: k}
}

// seedFromLastValues passes the last known values to a new profile, so that it has a status to show until the device
// has been read.
func (e profileWork) seedFromLastValues(k *desired.Kept, fx *Effects) {
	stored, err := keptValues(e.shard.state(), e.shard.ID, e.id, k)
	fx.Fail(err)
	if !e.readValues() {
		fx.Fail(errValues)
	}
	for p, known := range e.values { // these include what is not committed yet
		v, isStored := stored[p]
		isNewer := !isStored || !known.has(v.Value) || known.Order() >= v.Received.Add(time.Millisecond).UnixNano()
		switch {
		case isNewer && !known.long:
			k.See(p, known.value, false)
		case !isNewer && !v.Outdated:
			k.See(p, v.Value, false)
		}
	}
}

// cancelRepair cancels the unfinished operation that is correcting the device's settings, if there is one. The
// operation fails with the reason why.
func (e profileWork) cancelRepair(now time.Time, why string, fx *Effects) {
	if k := e.kept(); k != nil && k.Repair != 0 {
		if op := e.active(k.Repair); op != nil {
			e.abandon(now, op)
			e.end(now, op, operations.Failed, "cancelled: "+why, fx)
		}
	}
}

// keptValues reads a device's stored last known values for the settings of a profile.
func keptValues(state State, shard ids.Shard, id ids.Endpoint, k *desired.Kept) (map[lwm2m.Path]LastValue, error) {
	values := map[lwm2m.Path]LastValue{}
	prefix := wire.EndpointKey(id)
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
