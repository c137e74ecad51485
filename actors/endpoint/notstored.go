package endpoint

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// Some limits reject a value no matter how often the device repeats it. The server then stores the rest of the message,
// acknowledges it, and raises one of these alarms. An operator must clear the alarm.
const (
	tooManyAlarms    = "dormouse_TooManyAlarms"
	tooManyOfOneTime = "dormouse_TooManyOfOneTime"
	tooManyValues    = "dormouse_TooManyValues"
	payloadLost      = "dormouse_PayloadLost"
)

// refusals counts the items of a message that were rejected because of a limit.
type refusals struct{ alarms, ofOneTime int }

// count counts err and returns nil if err reports a limit. It returns any other error unchanged.
func (r *refusals) count(err error) error {
	switch {
	case errors.Is(err, history.ErrAlarms):
		r.alarms++
	// ErrTime is not expected here, because a mapping never produces a time that cannot be stored.
	case errors.Is(err, history.ErrMany), errors.Is(err, history.ErrTime):
		r.ofOneTime++
	default:
		return err
	}
	return nil
}

func (e *Endpoint) reportRefusals(now, at time.Time, r refusals, fx *Effects) (err error) {
	if r.alarms > 0 {
		fx.AddNotice(ReportFailed, e.name(), history.ErrAlarms.Error())
		err = e.raiseBoundAlarm(now, at, tooManyAlarms, r.alarms, fmt.Sprintf("Some alarms were not stored, "+
			"because the device has reached the limit of %d uncleared alarms.", history.MaxAlarms), fx)
	}
	if r.ofOneTime > 0 && err == nil {
		fx.AddNotice(ReportFailed, e.name(), history.ErrMany.Error())
		err = e.raiseBoundAlarm(now, at, tooManyOfOneTime, r.ofOneTime, "Some measurements, events or alarms were not "+
			"stored, because the device has reached the limit of 65536 with the same millisecond timestamp.", fx)
	}
	return err
}

// valueNotKept adds a notice and raises an alarm because the device has no room for the last value of another resource.
func (e *Endpoint) valueNotKept(now, at time.Time, p lwm2m.Path, fx *Effects) {
	fx.AddNotice(ValuesFull, e.name(), p.String())
	if e.shard.Env.level() >= format.Second {
		fx.Fail(e.raiseBoundAlarm(now, at, tooManyValues, 1, "The last value of "+resourceName(e, p)+
			" was not stored, because the device has reached its limit of stored last values.", fx))
	}
}

// raiseBoundAlarm raises an alarm about a limit, or adds count to the alarm if it is already open. The alarm gets
// the time at, which is the arrival of the message that has caused it.
func (e *Endpoint) raiseBoundAlarm(now, at time.Time, kind string, count int, text string, fx *Effects) error {
	r, err := e.recorder(now, fx)
	if err != nil {
		return err
	}
	defer e.recorded()
	a := &series.Alarm{
		Report:   series.Report{Type: kind, Text: text, Created: at, Updated: at},
		Severity: series.Major, Status: series.Active, Count: uint64(count),
	}
	for ; ; at = at.Add(time.Millisecond) { // the first millisecond may be the full one
		if err := r.RaiseBeyondBound(at, a, &fx.Batch); !errors.Is(err, history.ErrMany) {
			return err
		}
	}
}

// reportLostPayload raises an alarm because the remaining blocks of a notification could not be fetched. Of several
// observed paths, it names one with a packed payload, because no later value repeats the readings in such a payload.
func (e *Endpoint) reportLostPayload(now time.Time, paths []lwm2m.Path, fx *Effects) {
	if e.shard.Env.level() < format.Second {
		return
	}
	p := paths[max(slices.IndexFunc(paths, e.hasPayload), 0)]
	fx.Fail(e.raiseBoundAlarm(now, now, payloadLost, 1, "A payload of "+resourceName(e, p)+
		" was lost: the server received the first block of a notification, but could not fetch the remaining blocks.", fx))
}
