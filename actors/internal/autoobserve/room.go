package autoobserve

import "time"

// A 5.00 does not say whether the device has no room for another observation or cannot read the
// value. Merging observations helps with the first, and loses attributes for nothing with the
// second. So the server reads the resource. If that works, and the device refuses a second path
// too or nothing else is left to ask for, the server takes what the device holds for its limit.

// room returns the refusal that has the limit, nil if none is known.
func (h *History) room() *Refusal {
	return h.first(func(r *Refusal) bool { return r.Kind == Room })
}

// HasRoom reports whether a device with so many observations should take another.
func (h *History) HasRoom(held int) bool {
	room := h.room()
	return room == nil || held < room.Held
}

// judgeFailure gives a new 5.00 the reason that follows from the earlier ones.
func (h *History) judgeFailure(r *Refusal, wait time.Duration) {
	if old := h.Refused(r.Key); old != nil && old.Read {
		r.Read, r.Reason = true, old.Reason
	}
	room, witness := h.room(), h.fullAt(r.Held)
	switch {
	case room != nil && r.Held >= room.Held:
		r.Reason = Full
		room.Tries = max(room.Tries+1, quickTries)
		room.Next = r.At.Add(room.pause(wait))
		room.At = r.At
	case room != nil && room.Path == r.Path: // it fails with room to spare, so it showed no limit
		r.Reason = Rejected
		h.forget(func(old Refusal) bool { return old.Kind == Room })
	case room != nil && r.Reason == Full:
		r.Reason = Rejected
	case room == nil && witness != nil && witness.Path != r.Path:
		r.Reason = Full
		h.setRoom(*witness)
	}
}

func (h *History) fullAt(held int) *Refusal {
	return h.first(func(r *Refusal) bool {
		return r.Kind == Observation && r.Reason == Full && r.Held == held && !r.Resolved
	})
}

// setRoom takes the limit from a refusal. Objects and instances that failed at the limit may
// work below it.
func (h *History) setRoom(r Refusal) {
	h.forget(func(old Refusal) bool {
		return old.Kind == Observation && old.Reason == Failed && old.Path.Len() < 3 && old.Held >= r.Held
	})
	r.Kind, r.Tries = Room, 1
	h.Refusals = append(h.Refusals, r)
}

// NeedsRead reports whether a Read has to tell the reason of a refusal.
func (h *History) NeedsRead(k Key) bool {
	r := h.Refused(k)
	return r != nil && k.Kind == Observation && k.Path.Len() >= 3 && r.Reason == Failed && !r.Read && r.Held > 0 && h.room() == nil
}

// ReadEnded notes whether that Read got the value. It counts as a try.
func (h *History) ReadEnded(k Key, readable bool) {
	if r := h.Refused(k); r != nil {
		if r.Read, r.Tries = true, r.Tries+1; readable {
			r.Reason = Full
		}
	}
}

// Conclude notes that nothing is left to ask for, and reports whether the limit follows from that.
func (h *History) Conclude(held int) bool {
	witness := h.fullAt(held)
	if witness == nil || h.room() != nil {
		return false
	}
	h.setRoom(*witness)
	return true
}
