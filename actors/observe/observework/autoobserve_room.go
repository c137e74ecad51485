package observework

import (
	"time"

	"dormouse/codec/lwm2m"
)

// A 5.00 response to an Observe does not reveal whether the device has reached its limit of
// observations or cannot read the value. Merging observations helps in the first case, but needlessly
// loses attributes in the second. To tell the cases apart, the server reads the resource. If the Read
// succeeds, and either the device also rejects a second path or no other observation is left to
// request, the server takes the device's current number of observations as its limit.

// limitRefusal returns the recorded failure that revealed how many observations the device supports, or nil if no
// limit is known. The limit is in the failure's Held field.
func (h *AutoHistory) limitRefusal() *Refusal {
	return h.first(func(r *Refusal) bool { return r.Kind == Room })
}

// HasRoom reports whether the device is expected to accept one more observation. The argument held is the
// number of observations that it already has.
func (h *AutoHistory) HasRoom(held int) bool {
	room := h.limitRefusal()
	return room == nil || held < room.Held
}

// judgeFailure refines the Reason of an observation that has just failed with 5.00, based on earlier
// failures. It may also set or discard the device's assumed limit of observations.
func (h *AutoHistory) judgeFailure(r *Refusal, wait time.Duration) {
	if old := h.Refused(r.AutoKey); old != nil && old.Read {
		r.Read = true
		r.Reason = old.Reason
	}
	room := h.limitRefusal()
	witness := h.fullAt(r.Held)
	switch {
	case room != nil && r.Held >= room.Held:
		r.Reason = Full
		room.Tries = max(room.Tries+1, quickTries)
		room.Next = r.At.Add(room.pause(wait))
		room.At = r.At
	case room != nil && room.Path == r.Path: // the path also fails below the limit, so it was no evidence of a limit
		r.Reason = Rejected
		h.forget(func(old Refusal) bool { return old.Kind == Room })
	case room != nil && r.Reason == Full:
		r.Reason = Rejected
	case room == nil && witness != nil && witness.Path != r.Path:
		r.Reason = Full
		h.setObservationLimit(*witness)
	}
}

func (h *AutoHistory) fullAt(held int) *Refusal {
	return h.first(func(r *Refusal) bool {
		return r.Kind == AutoObservation && r.Reason == Full && r.Held == held && !r.Resolved
	})
}

// setObservationLimit records that the device supports at most r.Held observations. It forgets the failed observations of
// whole objects and instances that were attempted while the device was at that limit, because they may
// succeed when it has fewer observations.
func (h *AutoHistory) setObservationLimit(r Refusal) {
	h.forget(func(old Refusal) bool {
		return old.Kind == AutoObservation && old.Reason == Failed && old.Path.Len() < 3 && old.Held >= r.Held
	})
	r.Kind = Room
	r.Tries = 1
	h.Refusals = append(h.Refusals, r)
}

// NeedsRead reports whether the server must read the resource to find out why the observation k failed:
// because the device lacks capacity, or because it cannot read the value.
func (h *AutoHistory) NeedsRead(k AutoKey) bool {
	r := h.Refused(k)
	return r != nil && k.Kind == AutoObservation && k.Path.Len() >= 3 && r.Reason == Failed && !r.Read && r.Held > 0 && h.limitRefusal() == nil
}

// ReadEnded records the result of the Read that NeedsRead asked for. readable is true if the device
// returned the value. The Read counts as one more attempt.
func (h *AutoHistory) ReadEnded(k AutoKey, readable bool) {
	if r := h.Refused(k); r != nil {
		r.Read = true
		r.Tries++
		if readable {
			r.Reason = Full
		}
	}
}

// Conclude infers the device's maximum number of observations once no observation is left to request. The
// argument held is the number that the device now has. If no limit was known, and an earlier failure
// indicates that this number is the limit, Conclude records it and returns true.
func (h *AutoHistory) Conclude(held int) bool {
	witness := h.fullAt(held)
	if witness == nil || h.limitRefusal() != nil {
		return false
	}
	h.setObservationLimit(*witness)
	return true
}

// RoomFreed lets the observations below p be requested again at once if they may have failed for lack of room. It is called
// when the observation of p, which they replace, has been cancelled.
func (h *AutoHistory) RoomFreed(p lwm2m.Path) {
	for i := 0; h != nil && i < len(h.Refusals); i++ {
		r := &h.Refusals[i]
		mayLackRoom := r.Reason == Full || r.Reason == Failed
		if r.Kind == AutoObservation && mayLackRoom && r.Tries <= quickTries && r.Path != p && p.Contains(r.Path) {
			r.Next = r.At
		}
	}
}
