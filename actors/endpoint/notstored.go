package endpoint

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// These are the types of the alarms that report data which the server could not store. A retry by the device would not
// help, so the server stores the rest of the message and acknowledges it. An operator must clear these alarms.
const (
	tooManyAlarms    = "dormouse_TooManyAlarms"
	tooManyOfOneTime = "dormouse_TooManyOfOneTime"
	tooManyValues    = "dormouse_TooManyValues"
	payloadLost      = "dormouse_PayloadLost"
)

// refusals counts the measurements, events and alarms of one message that were dropped because the device has reached a
// storage limit.
type refusals struct{ alarms, ofOneTime int }

// count increments the matching counter and returns nil if err says that a storage limit was reached. It returns any
// other error unchanged.
func (r *refusals) count(err error) error {
	switch {
	case errors.Is(err, history.ErrAlarms):
		r.alarms++
	// ErrTime is not expected here, because a mapping never produces a time that cannot be stored.
	case errors.Is(err, history.ErrMany), errors.Is(err, history.ErrTime):
		r.ofOneTime++
	case errors.Is(err, history.ErrErased): // the recorder has counted it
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

// valueNotKept raises an alarm to report that the latest value of resource p was not stored. This happens when the
// device has reached the limit on the number of resources with a stored value.
func (e *Endpoint) valueNotKept(now, at time.Time, p lwm2m.Path, fx *Effects) {
	fx.AddNotice(ValuesFull, e.name(), p.String())
	fx.Fail(e.raiseBoundAlarm(now, at, tooManyValues, 1, "The last value of "+resourceName(e, p)+
		" was not stored, because the device has reached its limit of stored last values.", fx))
}

// raiseBoundAlarm raises an alarm about dropped data, even if the device has reached its limit of open alarms. If the
// alarm is already open, its counter grows by count. The parameter at gives the arrival time of the affected message,
// which becomes the alarm's timestamp.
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

// reportLostPayload raises an alarm because a block-wise notification for the given paths could not be received
// completely.
func (e *Endpoint) reportLostPayload(now time.Time, paths []lwm2m.Path, fx *Effects) {
	// Prefer to name a path with a packed payload, because no later value repeats the readings in such a payload.
	p := paths[max(slices.IndexFunc(paths, e.hasPayload), 0)]
	fx.Fail(e.raiseBoundAlarm(now, now, payloadLost, 1, "A payload of "+resourceName(e, p)+
		" was lost: the server received the first block of a notification, but could not fetch the remaining blocks.", fx))
}
