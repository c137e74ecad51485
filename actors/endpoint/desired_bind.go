package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/operations"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// KeepProfile is the event that assigns a device a profile, which is a named set of desired settings. Once the device
// is reachable, the server reads those settings and, unless ReportOnly is set, corrects any that differ. The assignment
// replaces any earlier one.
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

// bind assigns the desired settings in ev to the device, and schedules Read requests to check them. The caller must
// first validate ev with admitRevision.
func (ev *KeepProfile) bind(e *Endpoint, now time.Time, fx *Effects) {
	// The new state starts without failed repair attempts and without exempt settings.
	k := desired.New(now, &ev.Revision, ev.ReportOnly)
	// The device leaves older campaigns for profiles.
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

// admitRevision returns an error if the desired settings in ev cannot be assigned to the device. The device must exist
// and must not have been replaced. Unless ev.ReportOnly is set, the values must also be valid to write.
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

// bind makes k the device's desired settings, and cancels any unfinished correction of the previous ones. lastBefore is
// the ID of the last operation that predates k. If a newer operation overwrites a setting, the server stops enforcing
// that setting.
func (e profileWork) bind(now time.Time, k *desired.Kept, lastBefore ids.Operation, fx *Effects) {
	e.cancelRepair(now, "a new profile was assigned to the device as its desired state", fx)
	k.LastBefore = lastBefore
	k.List(now, e.reg().Objects.Objects)
	e.own.profile = &keeping{Kept: k}
}

// seedFromLastValues initializes the newly assigned desired settings k with the values that the device last reported.
// Users can then see whether the device matches before it has been read again.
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
// operation is marked as failed with the given reason.
func (e profileWork) cancelRepair(now time.Time, why string, fx *Effects) {
	if k := e.kept(); k != nil && k.Repair != 0 {
		if op := e.active(k.Repair); op != nil {
			e.abandon(now, op)
			e.end(now, op, operations.Failed, "cancelled: "+why, fx)
		}
	}
}

// keptValues loads the value that the device last reported for each of the desired settings in k.
func keptValues(state wire.Reader, shard ids.Shard, id ids.Endpoint, k *desired.Kept) (map[lwm2m.Path]LastValue, error) {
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
