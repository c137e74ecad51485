package observework

import (
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// The time in a mark has two meanings. For an established observation, it is the time of the last notification. For a
// Pending observation, it is the earliest time for the next request, and the zero time means at once.

// nextRegister is the time in the mark of an observation that waits for the next Register, which resets all marks.
var nextRegister = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// requested is the sequence number in the mark of a Pending observation whose request has had no response, so that the
// device may have accepted it. Real sequence numbers have only 24 bits.
const requested = 1 << 24

// isConfirmed reports whether the time in m can be that of a confirmation. If not, the observation is Pending.
func isConfirmed(now time.Time, m *observe.Mark) bool { return !m.At.IsZero() && !m.At.After(now) }

// resetMarks gives each observation the mark of a Pending one that is due at once.
func (w Work) resetMarks() {
	marks := make([]observe.Mark, len(w.observations()))
	for i := range marks {
		marks[i].Renewal = w.mark(i).Renewal
		marks[i].Renewal.Reset()
	}
	*w.host.Marks() = marks
}

// SetIncomplete records the first block of a notification of observation i whose other blocks are not stored yet. The
// zero digest says that there is no such notification any more.
func (w Work) SetIncomplete(i int, first observe.BlockDigest) {
	if marks := w.marks(); i < len(marks) {
		marks[i].Incomplete = first
		w.host.MarksChanged()
	}
}

func (w Work) marks() []observe.Mark { return *w.host.Marks() }

// mark returns the mark of observation i, or the zero mark if it has none yet.
func (w Work) mark(i int) observe.Mark {
	if marks := w.marks(); i < len(marks) {
		return marks[i]
	}
	return observe.Mark{}
}

// setMark replaces the mark of observation i, but keeps the state of its renewals and its incomplete notification.
func (w Work) setMark(i int, m observe.Mark) {
	marks := w.host.Marks()
	for len(*marks) <= i {
		*marks = append(*marks, observe.Mark{})
	}
	m.Renewal = (*marks)[i].Renewal
	m.Incomplete = (*marks)[i].Incomplete
	(*marks)[i] = m
	w.host.MarksChanged()
}

// markAccepted records the response with which the device has accepted observation i.
func (w Work) markAccepted(now time.Time, i int, sequence uint32, response *coap.Message) {
	w.setMark(i, observe.Mark{Sequence: sequence, At: now, Seen: observe.Seen{}.With(response)})
	w.marks()[i].Renewal.Confirm()
}

// seen returns the messages of observation i that the device may still retransmit.
func (w Work) seen(now time.Time, i int) observe.Seen {
	if last := w.mark(i); now.Sub(last.At) < exchange.ExchangeLifetime {
		return last.Seen
	}
	return observe.Seen{}
}
