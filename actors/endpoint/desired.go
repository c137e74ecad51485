package endpoint

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// A device may have a profile, which is a named set of settings, as its desired state. The code calls it the kept
// profile. A repair is an operation that writes the settings whose values differ from the profile.
//
// Package desired makes the decisions, and the files desired*.go connect that package to the endpoint. The contact
// record says whether there is a profile and whether it has pending work, so the profile's own record is read only when
// values arrive or work is due.

// DriftAlarm is the type of the alarm that is raised when the server gives up correcting a device's settings.
const DriftAlarm = "dormouse_DesiredStateAlarm"

// profileWork keeps a device's settings equal to those of its assigned configuration profile. It reads the settings
// from the device and rewrites those that differ.
type profileWork struct{ adapter }

func (e *Endpoint) profile() profileWork { return profileWork{adapter{Endpoint: e}} }

func (e profileWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.isConcerned()) }

// keeping holds a device's desired settings in memory, together with the progress of enforcing them.
type keeping struct {
	*desired.Kept
	stored   []byte // the record as it was last read or written
	admitted bool   // the requests that are due have passed the rate limit of Shard.spare
}

// kept returns the device's desired settings, or nil if it has none. They are loaded from the store on first use. A
// read error aborts the current event.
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
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the device's desired state: %w", uint64(e.id), err))
	}
	e.own.profile = &keeping{Kept: k, stored: record}
	return e.own.profile
}

// isConcerned reports whether the device's desired settings must be checked during the current event. It lets most
// events avoid loading them from the store.
func (e profileWork) isConcerned() bool {
	// An assigned profile is checked if it is loaded, if it has pending work, or if the registration has changed.
	return e.own.profile != nil || e.at.Desired != desired.None && (e.at.DesiredDue || e.saveRegistration)
}

// RepairPace returns how often the server may rewrite device settings that differ from their desired values. It is
// c.RepairEvery, or a default if that is zero.
func (c *Config) RepairPace() desired.Pace {
	return cmp.Or(desired.Pace(c.RepairEvery), desired.DefaultPace)
}

// judgeValues compares the device's reported values with its desired settings, and records the outcome in k. It skips
// the comparison and returns false while a write to the device is in progress.
func (e profileWork) judgeValues(now time.Time, k *keeping) (judged bool) {
	if e.saveRegistration {
		k.List(now, e.reg().Objects.Objects)
	}
	// The device may notify the new value before it responds to the write, and that must not be mistaken for drift.
	if e.awaitsWrite() {
		return false
	}
	if k.Repair != 0 && e.readQueue() && e.active(k.Repair) == nil {
		k.EndRepair(now)
	}
	k.Judge(now, e.shard.Env.Settings().RepairPace())
	return true
}

// Commit saves any change to the status of the device's desired settings at the end of an event. It also sets the timer
// for the next check or correction.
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

// setDesired records whether the device matches its desired settings and whether work on them is pending. It raises
// DriftAlarm when the server gives up correcting the settings, and clears the alarm when that state ends.
func (e profileWork) setDesired(now time.Time, state desired.State, due bool, fx *Effects) {
	switch was := e.at.Desired; {
	case was == state:
	case state == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, devicetype.MappedAlarm{
			Severity: "MINOR", Status: series.Active.String(), Text: givenUpText(e.own.profile.Kept), Lasting: true,
		}, fx)
	case was == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
	}
	e.saveContact = e.saveContact || e.at.Desired != state || e.at.DesiredDue != due
	e.at.Desired = state
	e.at.DesiredDue = due
}

// maxAlarmPaths is the maximum number of deviating settings that the text of a DriftAlarm lists.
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

// dropOnMove deletes the desired settings of a device that is moving to another tenant. An open alarm about those
// settings is cleared shortly afterwards by a timer.
func (e profileWork) dropOnMove(now time.Time, fx *Effects) {
	if e.at.Desired != desired.GivenUp {
		e.drop(now, fx)
		return
	}
	fx.Batch.Delete(wire.ClassDesired, wire.EndpointKey(e.id))
	e.own.profile = nil
	e.at.Desired = desired.None
	// The current batch is moving the device's alarms, so TimerFired has to clear the DriftAlarm.
	e.at.DesiredDue = true
	e.saveContact = true
	e.armFor(now, now, fx)
}

// TimerFired clears the alarm about deviating settings that is left over after a device has moved to another tenant.
func (e profileWork) TimerFired(now time.Time, fx *Effects) {
	if e.at.Desired == desired.None && e.at.DesiredDue {
		e.at.DesiredDue = false
		e.recordAlarm(now, DriftAlarm, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
	}
}
