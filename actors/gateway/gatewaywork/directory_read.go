package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/coap"
)

// DirectoryWork is the row of the agenda that reads /25, unless the response that starts the observation of /25 has
// already brought the values. It is separate from Work because it has a higher priority.
type DirectoryWork struct {
	agenda.Idle
	work Work
}

// Directory returns the work that reads /25 for the same gateway.
func (w Work) Directory() DirectoryWork { return DirectoryWork{work: w} }

// TimerFired implements agenda.Work.
func (d DirectoryWork) TimerFired(now time.Time, fx *agenda.Effects) { d.work.Adopt(now, fx) }

// Next implements agenda.Work.
func (d DirectoryWork) Next(now time.Time, fx *agenda.Effects) bool {
	w := d.work
	switch {
	case w.urgency() == agenda.Nothing || !w.state().Unread:
		return false
	case !w.host.ListsGatewayObject():
		w.applyDirectory(now, nil, now, agenda.Delivery{}, fx)
	case now.Before(w.state().NotBefore):
		w.host.SetTimer(now, w.state().NotBefore.Add(time.Millisecond), fx)
		return false
	default:
		w.readDirectory(now, fx)
	}
	return true
}

// scheduleRead has /25 read again. Unlike outdate, it leaves the known prefixes valid.
func (w Work) scheduleRead() {
	s := w.state()
	if s.Refusals == 0 {
		s.NotBefore = time.Time{}
	}
	s.Unread = true
	w.saveState()
}

const whyNoFormat = "the gateway rejected all content formats"

// readDirectory sends the Read of /25.
func (w Work) readDirectory(asked time.Time, fx *agenda.Effects) {
	done := func(now time.Time, end agenda.End, response Response, fx *agenda.Effects) {
		w.directoryReadEnded(now, asked, end, response, fx)
	}
	sent := w.host.Read(asked, agenda.Read{Path: gateway.Path, Resources: gateway.Resources}, done, fx)
	if !sent {
		w.directoryReadFailed(asked, whyNoFormat, fx)
	}
}

// directoryReadEnded applies the response to the Read of /25. If it returns early, /25 is still unread, and Next sends
// the Read again.
func (w Work) directoryReadEnded(now, asked time.Time, end agenda.End, response Response, fx *agenda.Effects) {
	values := response.Values(now, fx)
	hasNoInstances := end.Is(coap.NotFound) && len(gateway.Listed(w.host.Registration().Objects)) == 0
	if end.Unheard() || asked.Before(w.memory().lastChange) {
		return
	}
	triesOtherFormat := response.NoteRejectedFormat()
	if triesOtherFormat {
		return
	}
	instances, ok := gateway.Instances(values)
	switch {
	case end.Succeeded() && len(values) == 0:
		w.directoryReadFailed(now, "the response cannot be decoded", fx)
	case !end.Succeeded() && !hasNoInstances:
		w.directoryReadFailed(now, end.Describe(), fx)
	case !ok:
		w.directoryReadFailed(now, "the response contains the same resource twice", fx)
	default:
		w.applyDirectory(now, instances, asked, end.Delivery, fx)
	}
}

// directoryReadFailed delays the next Read of /25, and raises an alarm.
func (w Work) directoryReadFailed(now time.Time, why string, fx *agenda.Effects) {
	w.state().Refused(now)
	w.saveState()
	w.raiseAlarm(now, alarmUnreadable, "The gateway's list of end devices (/25) cannot be read: "+why+
		". Values and commands of its end devices are held until the list can be read.", fx)
}
