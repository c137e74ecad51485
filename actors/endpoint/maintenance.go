package endpoint

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
)

// followMaintenance remembers the alarm x while its device is under maintenance, so that it can be raised afterwards.
// Only alarms about ongoing conditions are remembered. If x has the status cleared, the remembered alarm is dropped.
func (e *Endpoint) followMaintenance(r *history.Recorder, x *devicetype.MappedAlarm) error {
	if e.common().Settings.Interval >= 0 {
		return nil
	}
	if x.Status == devicetype.Cleared {
		if e.reg().learned != nil && e.reg().learned.heldAlarms.Remove(x.Type) {
			e.saveRegistration = true
		}
		return nil
	}
	// Alarms for one-time occurrences are not remembered, because suppressing them is the purpose of maintenance.
	isLasting := x.Lasting || strings.HasPrefix(x.Type, devicetype.MappingFailed) ||
		slices.ContainsFunc(e.common().Mapped.Raised, func(held devicetype.Raised) bool { return held.Type == x.Type })
	if !isLasting {
		return nil
	}
	if open, err := r.Alarm(x.Type); err != nil || open != nil {
		return err
	}
	held := *x
	held.Latest.Value = e.blankValue(held.Latest.Path, held.Latest.Value)
	if e.reg().learn().heldAlarms.Add(&held) {
		e.saveRegistration = true
	}
	return nil
}

// holdDecoderAlarms remembers the alarms that an external payload decoder has returned for a device under maintenance.
// They are raised when the maintenance ends, unless the decoder clears them first.
func holdDecoderAlarms(e *Endpoint, r *history.Recorder, a *decoder.Answer) error {
	for _, u := range a.AlarmUpdates {
		if held := heldAlarm(e, u.Type); held != nil && u.Status == series.Cleared {
			e.saveRegistration = e.reg().learned.heldAlarms.Remove(u.Type)
		} else if held != nil {
			held.Status = u.Status.String()
			e.saveRegistration = true
		}
	}
	for i := range a.Alarms {
		x := &a.Alarms[i]
		// The server cannot tell which of a decoder's alarms report ongoing conditions, so it treats all as lasting.
		alarm := devicetype.MappedAlarm{
			Type: x.Type, Severity: x.Severity.String(), Status: x.Status.String(), Text: x.Text, Lasting: true,
		}
		if len(x.Other) > 0 {
			alarm.Fragments = string(x.Other.Append(nil))
		}
		if err := e.followMaintenance(r, &alarm); err != nil {
			return err
		}
	}
	return nil
}

// holdsAlarms reports whether the device is under maintenance and has alarms that are postponed until the maintenance
// ends.
func holdsAlarms(e *Endpoint) bool {
	return e.common().Settings.Interval < 0 && e.reg().learned != nil && len(e.reg().learned.heldAlarms) > 0
}

// heldAlarm returns the alarm of the given type that is postponed until the device's maintenance ends, or nil if there
// is none.
func heldAlarm(e *Endpoint, alarmType string) *devicetype.MappedAlarm {
	if !holdsAlarms(e) {
		return nil
	}
	return e.reg().learned.heldAlarms.Get(alarmType)
}

// raiseHeldAlarms raises the alarms that were suppressed during the device's maintenance and whose conditions still
// hold. It does nothing while the device is still under maintenance.
func (e *Endpoint) raiseHeldAlarms(now time.Time, fx *Effects) {
	r := e.reg()
	if r.Settings.Interval < 0 || r.learned == nil || len(r.learned.heldAlarms) == 0 {
		return
	}
	alarmAt := func(p lwm2m.Path) *devicetype.Alarm { return mappingAt(e, p).Alarm }
	last := func(p lwm2m.Path) (lwm2m.Value, bool) {
		v, found := e.readLastValue(p, fx.Fail)
		v, isComparable := devicetype.InLimitUnit(e.protocols().Resource(p, e.versionOf(p.Object())), v, r.StatedUnits().Of(p).Unit)
		return v, found && isComparable
	}
	alarms, state := r.learned.heldAlarms.Recheck(r.Mapped, alarmAt, last)
	for i := range alarms {
		alarms[i].At = now
	}
	r.learned.heldAlarms = nil
	r.Mapped = state
	e.saveRegistration = true
	fx.Fail(e.record(now, &devicetype.MappingResult{Alarms: alarms}, fx))
}
