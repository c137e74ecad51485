package observework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// Order is the place of a notification among those that the server has already received (RFC 7641 section 3.4).
type Order uint8

const (
	Newest    Order = iota
	Repeated        // the same notification has arrived before
	Overtaken       // a later notification has arrived first
)

// OrderOf classifies the notification m of observation i. It changes nothing.
func (w Work) OrderOf(now time.Time, i int, m *coap.Message) Order {
	sequence, _ := m.Observe()
	last := w.mark(i)
	isFresh := last.At.IsZero() || last.Sequence == requested || last.At.After(now) && w.observation(i).Pending ||
		exchange.Fresher(last.Sequence, last.At, sequence, now)
	switch {
	case w.seen(now, i).Has(m):
		return Repeated
	case !isFresh && sequence != last.Sequence:
		return Overtaken
	}
	return Newest
}

// NoteNewest records that m is now the newest notification of observation i.
//
// needsPlan is true if a Pending observation has turned out to exist after all, or a unit has begun to repeat. The
// caller must then call Replan, after it has stored the values. If m shows that the device had lost the observation,
// the caller must pass on the hint to the observations that were last confirmed before lostBefore.
func (w Work) NoteNewest(now time.Time, i int, m *coap.Message) (needsPlan bool, hint observe.RenewalHint, lostBefore time.Time) {
	w.host.DropBlocks(now, i)
	last := w.mark(i)
	facts := w.renewalFacts(now)
	switch o := w.observation(i); {
	case !o.Pending:
		facts.Confirmed = last.At
	case last.At.After(now), last.Renewal.IsRenewing(), last.Sequence == requested: // it has kept its token
		o.Pending = false
		needsPlan = true
		if last.Sequence == requested {
			o.Since = now
		}
		w.host.RecordChanged()
		w.record().noteAccepted(now, o)
	}
	sequence, _ := m.Observe()
	w.setMark(i, observe.Mark{Sequence: sequence, At: now, Seen: w.seen(now, i).With(m)})
	s := &w.marks()[i].Renewal
	hint = s.Notified(&facts)
	needsPlan = needsPlan || !last.Renewal.HasUsualInterval() && w.repeatsUnit(i)
	return needsPlan, hint, s.RenewedAt()
}

// NoteOvertaken records an overtaken notification of observation i, so that its retransmissions are recognized.
func (w Work) NoteOvertaken(i int, m *coap.Message) {
	last := w.mark(i)
	last.Seen = last.Seen.With(m)
	w.setMark(i, last)
}

// EndedByDevice handles the notification m with which the device has ended observation i. An observation that a user
// has made is over, unless the cause is temporary or an end device may have left its gateway. Any other observation is
// requested again after a pause.
func (w Work) EndedByDevice(now time.Time, i int, m *coap.Message, fx *agenda.Effects) {
	o := w.observation(i)
	mayHaveLeft := w.host.Status().IsEndDevice && m.Code == coap.NotFound
	switch {
	case !isTemporary(m.Code) && !o.Auto && !mayHaveLeft:
		w.removeObservation(now, i)
	case !o.Pending: // otherwise m is a retransmission
		// The response to the next Observe will tell the true reason.
		w.noteRefused(now, i, Refusal{At: now, Code: m.Code, Reason: Busy}, maxAge(m))
	}
	w.Replan(now, fx)
}
