package observework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework/autoobserve"
	"dormouse/codec/exchange"
)

// editHistory returns the history of refusals for a change. Unlike history, it never returns nil.
func (w Work) editHistory() *autoobserve.History {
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
func refusalOf(now time.Time, end agenda.End) autoobserve.Refusal {
	refusal := autoobserve.Refusal{At: now, Reason: autoobserve.Rejected}
	switch end.Outcome {
	case exchange.Answered:
		refusal.Code = end.Response.Code
		refusal.Reason = autoobserve.ReasonOf(end.Response.Code)
	case exchange.NotAnswered:
		refusal.Reason = autoobserve.Busy
	case exchange.NotAcknowledged:
		refusal.Reason = autoobserve.Silent
	}
	if end.InterruptedTooOften() {
		refusal.Reason = autoobserve.Busy
	}
	return refusal
}

// noteRefused records that the device has not made observation i, or has ended it. It returns the refusal as the
// history has stored it.
func (w Work) noteRefused(now time.Time, i int, refusal autoobserve.Refusal, pause time.Duration) autoobserve.Refusal {
	o := w.observation(i)
	w.host.DropBlocks(now, i)
	o.Pending = true
	refusal.Key = autoobserve.KeyOf(o)
	refusal.Held = w.record().countEstablished()
	return w.editHistory().Add(refusal, pause)
}

// noteAccepted tells the history of refusals that the device now has the observation o.
func (r Record) noteAccepted(now time.Time, o *observe.Observation) {
	r.History.Accepted(now, autoobserve.KeyOf(o), r.countEstablished())
}
