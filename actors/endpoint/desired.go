package endpoint

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/desired"
)

// A device may have a profile, which is a named set of settings, as its desired state. The code calls it the kept
// profile. A repair is an operation that writes the settings whose values differ from the profile.
//
// Package desired makes the decisions, and the files desired*.go connect that package to the endpoint. The contact
// record says whether there is a profile and whether it has pending work, so the profile's own record is read only when
// values arrive or work is due.

// DriftAlarm is the type of the alarm that is raised when the server gives up correcting a device's settings.
const DriftAlarm = "dormouse_DesiredStateAlarm"

// profileWork keeps a device in its desired state. It reads the settings of the assigned profile from the device, and
// writes those that differ.
type profileWork struct{ adapter }

func (e *Endpoint) profile() profileWork { return profileWork{adapter{Endpoint: e}} }

func (e profileWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.isConcerned()) }

// keeping is the in-memory state of the profile that is assigned to a device as its desired state.
type keeping struct {
	*desired.Kept
	stored   []byte // the record as it was last read or written
	admitted bool   // the requests that are due have passed the rate limit of Shard.spare
}

// kept returns the profile that is assigned to the device as its desired state, or nil if there is none. It loads the
// record on first use, and aborts the event if the record cannot be read.
func (e profileWork) kept() *keeping {
	if e.own.profile != nil || e.at.Desired == desired.None {
		return e.own.profile
	}
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassDesired, wire.EndpointKey(e.id), nil)
	var k *desired.Kept
	if err == nil {
		k, err = desired.Parse(record)
	}
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the device's desired state: %w", uint64(e.id), err))
	}
	e.own.profile = &keeping{Kept: k, stored: record}
	return e.own.profile
}

// isConcerned reports whether the current event must evaluate the device's desired state. That is the case if the
// device has a profile assigned, and either the profile is loaded, it has pending work, or the registration has
// changed.
func (e profileWork) isConcerned() bool {
	return e.own.profile != nil || e.at.Desired != desired.None && (e.at.DesiredDue || e.saveRegistration)
}

// RepairPace returns RepairEvery, or its default if it is not set.
func (c *Config) RepairPace() desired.Pace {
	return cmp.Or(desired.Pace(c.RepairEvery), desired.DefaultPace)
}

// judgeValues compares the device's known values with its desired state k, and reports whether it has done so. Before
// comparing, it tells k about a changed object list and about a repair operation that has ended.
//
// While a write is in progress, it only updates the object list and returns false. The device may notify the new value
// before it responds to the write, and that value must not be mistaken for drift.
func (e profileWork) judgeValues(now time.Time, k *keeping) (judged bool) {
	if e.saveRegistration {
		k.List(now, e.reg().Objects.Objects)
	}
	if e.awaitsWrite() {
		return false
	}
	if k.Repair != 0 && e.readQueue() && e.active(k.Repair) == nil {
		k.EndRepair(now)
	}
	k.Judge(now, e.shard.Env.Settings().RepairPace())
	return true
}

// Commit writes the profile's record if it has changed, and sets the timer.
func (e profileWork) Commit(now time.Time, fx *Effects) {
	if !e.isConcerned() {
		return
	}
	k := e.kept()
	due := !e.judgeValues(now, k) || k.HasWork()
	if record := k.Append(nil); !bytes.Equal(record, k.stored) {
		k.stored = record
		fx.Batch.Put(wire.ClassDesired, wire.EndpointKey(e.id), record)
	}
	e.setDesired(now, k.State(), due, fx)
	e.remindOfDesired(now, k, fx)
}

// setDesired stores the state in the contact record. It keeps DriftAlarm active while the state is GivenUp.
func (e profileWork) setDesired(now time.Time, state desired.State, due bool, fx *Effects) {
	switch was := e.at.Desired; {
	case was == state:
	case state == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{
			Severity: "MINOR", Status: series.Active.String(), Text: givenUpText(e.own.profile.Kept), Lasting: true,
		}, fx)
	case was == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{Status: series.Cleared.String()}, fx)
	}
	e.saveContact = e.saveContact || e.at.Desired != state || e.at.DesiredDue != due
	e.at.Desired = state
	e.at.DesiredDue = due
}

// maxAlarmPaths is the maximum number of paths that the alarm's text lists.
const maxAlarmPaths = 5

func givenUpText(k *desired.Kept) string {
	var paths []string
	for s := range k.At(lwm2m.NewPath()) {
		if s.Status == desired.Differs {
			paths = append(paths, s.Path().String())
		}
	}
	if len(paths) > maxAlarmPaths {
		paths = append(paths[:maxAlarmPaths], "…")
	}
	return fmt.Sprintf("The value of %s on the device keeps deviating from the profile %q. "+
		"The server stopped correcting the value after %d writes.",
		strings.Join(paths, ", "), k.Profile, desired.MaxStrikes)
}

// drop deletes the device's desired state, if it has one, and clears its DriftAlarm.
func (e profileWork) drop(now time.Time, fx *Effects) {
	if e.at.Desired != desired.None {
		fx.Batch.Delete(wire.ClassDesired, wire.EndpointKey(e.id))
	}
	e.own.profile = nil
	e.setDesired(now, desired.None, false, fx)
}

// dropOnMove deletes the kept profile of a device that moves to another tenant. An active DriftAlarm is cleared later,
// by TimerFired, because the current batch is moving the device's alarms.
func (e profileWork) dropOnMove(now time.Time, fx *Effects) {
	if e.at.Desired != desired.GivenUp {
		e.drop(now, fx)
		return
	}
	fx.Batch.Delete(wire.ClassDesired, wire.EndpointKey(e.id))
	e.own.profile = nil
	e.at.Desired = desired.None
	e.at.DesiredDue = true
	e.saveContact = true
	e.armFor(now, now, fx)
}

// TimerFired clears a DriftAlarm that has moved to another tenant with the device. See dropOnMove.
func (e profileWork) TimerFired(now time.Time, fx *Effects) {
	if e.at.Desired == desired.None && e.at.DesiredDue {
		e.at.DesiredDue = false
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{Status: series.Cleared.String()}, fx)
	}
}
