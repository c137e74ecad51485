package observework

import (
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
)

// The time in a mark has two meanings. For an established observation, it is the time of the last notification. For a
// Pending observation, it is the earliest time for the next request, and the zero time means at once.

// nextRegister is the time in the mark of an observation that waits for the next Register, which resets all marks.
var nextRegister = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

func (w Work) marks() []observe.Mark { return *w.host.Marks() }

// mark returns the mark of observation i, or the zero mark if it has none yet.
func (w Work) mark(i int) observe.Mark {
	if marks := w.marks(); i < len(marks) {
		return marks[i]
	}
	return observe.Mark{}
}

// setMark replaces the mark of observation i, but keeps the state of its renewals.
func (w Work) setMark(i int, m observe.Mark) {
	marks := w.host.Marks()
	for len(*marks) <= i {
		*marks = append(*marks, observe.Mark{})
	}
	m.Renewal = (*marks)[i].Renewal
	(*marks)[i] = m
	w.host.MarksChanged()
}

// markAccepted records the response with which the device has accepted observation i.
func (w Work) markAccepted(now time.Time, i int, sequence uint32, response *coap.Message) {
	w.setMark(i, observe.Mark{Sequence: sequence, At: now, Seen: w.addSeen(observe.Seen{}, response)})
	w.marks()[i].Renewal.Confirm()
}

// seen returns the messages of observation i that the device may still retransmit.
func (w Work) seen(now time.Time, i int) observe.Seen {
	if last := w.mark(i); now.Sub(last.At) < exchange.ExchangeLifetime {
		return last.Seen
	}
	return observe.Seen{}
}

// addSeen returns seen with m added, if the format level can store that.
func (w Work) addSeen(seen observe.Seen, m *coap.Message) observe.Seen {
	if w.host.Level() < format.Fourth {
		return seen
	}
	return seen.With(m)
}
