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

// A device may keep a profile. Package desired decides, and the files desired*.go connect it to the
// endpoint. The contact record says whether there is a profile and whether it has work, so that the
// profile's own record is read only when values come or something is due.

// DriftAlarm is the type of the alarm of a device that is given up.
const DriftAlarm = "dormouse_DesiredStateAlarm"

// profileWork reads and repairs the kept profile.
type profileWork struct{ adapter }

func (e *Endpoint) profile() profileWork { return profileWork{adapter{e}} }

func (e profileWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.isConcerned()) }

// keeping is the kept profile of an endpoint in memory.
type keeping struct {
	*desired.Kept
	stored   []byte // its record
	admitted bool   // Shard.spare has given a place to the requests that are due
}

// kept returns the profile that the device keeps, nil for none. It aborts the event if the record cannot be read.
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

// isConcerned reports that the device keeps a profile, and that this event may change something
// about it.
func (e profileWork) isConcerned() bool {
	return e.own.profile != nil || e.at.Desired != desired.None && (e.at.DesiredDue || e.saveRegistration)
}

// RepairPace is RepairEvery, or its default.
func (c *Config) RepairPace() desired.Pace {
	return cmp.Or(desired.Pace(c.RepairEvery), desired.DefaultPace)
}

// judgeValues follows the object list and the end of a repair, and has the values judged. It does
// not while a write is under way: the device may notify the new value before it answers.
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

// Commit writes the record if that has changed, and arms the timer.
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

// setDesired changes the contact record. The alarm is raised as long as the state is GivenUp.
func (e profileWork) setDesired(now time.Time, state desired.State, due bool, fx *Effects) {
	switch was := e.at.Desired; {
	case was == state:
	case state == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{Severity: "MINOR", Status: series.Active.String(), Text: givenUpText(e.own.profile.Kept), Lasting: true}, fx)
	case was == desired.GivenUp:
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{Status: series.Cleared.String()}, fx)
	}
	e.saveContact = e.saveContact || e.at.Desired != state || e.at.DesiredDue != due
	e.at.Desired, e.at.DesiredDue = state, due
}

// maxAlarmPaths bounds the paths that the alarm names.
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

// drop deletes the kept profile, if there is one, and clears its alarm.
func (e profileWork) drop(now time.Time, fx *Effects) {
	if e.at.Desired != desired.None {
		fx.Batch.Delete(wire.ClassDesired, wire.EndpointKey(e.id))
	}
	e.own.profile = nil
	e.setDesired(now, desired.None, false, fx)
}

// dropOnMove leaves the alarm to timerFired, because alarms move with this very batch.
func (e profileWork) dropOnMove(now time.Time, fx *Effects) {
	if e.at.Desired != desired.GivenUp {
		e.drop(now, fx)
		return
	}
	fx.Batch.Delete(wire.ClassDesired, wire.EndpointKey(e.id))
	e.own.profile, e.at.Desired, e.at.DesiredDue, e.saveContact = nil, desired.None, true, true
	e.armFor(now, now, fx)
}

// TimerFired clears the alarm that has moved to another tenant.
func (e profileWork) TimerFired(now time.Time, fx *Effects) {
	if e.at.Desired == desired.None && e.at.DesiredDue {
		e.at.DesiredDue = false
		e.recordAlarm(now, DriftAlarm, mapping.Alarm{Status: series.Cleared.String()}, fx)
	}
}
