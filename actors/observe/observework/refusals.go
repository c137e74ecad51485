package observework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
)

// editHistory returns the history of refusals for a change. Unlike history, it never returns nil.
func (w Work) editHistory() *AutoHistory {
	w.host.RecordChanged()
	history, _ := w.host.Learned()
	return history
}

// ForgetRefusals starts the plan afresh for a device that runs new firmware.
func (w Work) ForgetRefusals(now time.Time, fx *agenda.Effects) {
	if !w.history().IsEmpty() {
		w.editHistory().Refusals = nil
		w.Replan(now, fx)
	}
}

// isConclusive reports whether the end of a request says something about the device. A missing ACK does so only if the
// request directly followed a message from the device, because otherwise the device may have been asleep.
func isConclusive(end agenda.End) bool {
	return !end.Unheard() || end.Prompt
}

// isRefusalByCutOff reports whether the device has left a request unanswered until it sent a Register or a De-register.
// That counts as a refusal, because a device that often does so would otherwise be asked forever.
func isRefusalByCutOff(end agenda.End) bool {
	return end.CutOff() && isConclusive(end)
}

// refusalOf describes the end of a request that has not succeeded. The caller adds the key.
func refusalOf(now time.Time, end agenda.End) Refusal {
	refusal := Refusal{At: now, Reason: Rejected}
	switch end.Outcome {
	case exchange.Answered:
		refusal.Code = end.Response.Code
		refusal.Reason = ReasonOf(end.Response.Code)
	case exchange.NotAnswered:
		refusal.Reason = Busy
	case exchange.NotAcknowledged:
		refusal.Reason = Silent
	}
	if end.InterruptedTooOften() {
		refusal.Reason = Busy
	}
	return refusal
}

// noteRefused records that the device has not made observation i, or has ended it. It returns the refusal as the
// history has stored it.
func (w Work) noteRefused(now time.Time, i int, refusal Refusal, pause time.Duration) Refusal {
	o := w.observation(i)
	w.host.DropBlocks(now, i)
	o.Pending = true
	refusal.AutoKey = AutoKeyOf(o)
	refusal.Held = w.record().countEstablished()
	return w.editHistory().Add(refusal, pause)
}

// noteAccepted tells the history of refusals that the device now has the observation o.
func (r Record) noteAccepted(now time.Time, o *observe.Observation) {
	r.History.Accepted(now, AutoKeyOf(o), r.countEstablished())
}
