package observework

import (
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

// AutoHistory records which Observe and Write-Attributes requests a device has rejected, and the related
// state. It persists across registrations. A nil AutoHistory can be read and behaves like an empty one.
type AutoHistory struct {
	Refusals []Refusal
	// Cancels lists the observations that the server has abandoned but not yet cancelled on the device,
	// where they still use capacity.
	Cancels observe.Set
	// Alarms holds the checksums of the texts of the two possible open alarms: the first about
	// observations, and the second about attributes. A checksum is 0 if that alarm is not open.
	Alarms [2]uint32
}

// AutoKind is the type of request that a device rejected.
type AutoKind uint8

// The kinds of requests. The numeric values of AutoKind and Reason are stored, so they must not change.
const (
	AutoObservation AutoKind = iota
	AutoComposite            // a composite observation; AutoKey.Path is the first of its paths
	AutoAttributes
	Room // any observation beyond Refusal.Held; AutoKey.Path is the path that revealed the limit
)

// Reason is the server's interpretation of why a request to a device failed.
type Reason uint8

// The reasons why a request failed.
const (
	Rejected Reason = iota // the device does not support the request
	Missing                // the device does not have the path
	Failed                 // the device reports an internal error
	Full                   // the device cannot observe a resource that it can read
	Busy                   // the device asks to retry later, or acknowledges but does not respond
	Silent                 // the device does not acknowledge the request, or does not respond to a renewal
	Canceled               // a user has cancelled the observation
)

// ReasonOf returns the Reason for the response code of a request that did not have the intended effect.
// A success code maps to Rejected, because a response without the Observe option does not establish an
// observation (RFC 7641 section 4.1).
func ReasonOf(code coap.Code) Reason {
	switch code {
	case coap.NotFound:
		return Missing
	case coap.InternalServerError:
		return Failed
	case coap.ServiceUnavailable, coap.TooManyRequests, coap.GatewayTimeout:
		return Busy
	}
	return Rejected
}

// AutoKey identifies a request in an AutoHistory.
type AutoKey struct {
	Kind AutoKind
	Path lwm2m.Path
	Text string // the attributes as a query string, if Kind is AutoAttributes
}

// AutoKeyOf returns the AutoKey of the request that establishes the observation o.
func AutoKeyOf(o *observe.Observation) AutoKey {
	if o.Composite {
		return AutoKey{Kind: AutoComposite, Path: o.Paths[0]}
	}
	return AutoKey{Path: o.Paths[0]}
}

// Refusal records the most recent failure of one request to a device.
type Refusal struct {
	AutoKey
	Reason Reason
	Code   coap.Code // the response code; coap.Empty if there was no response
	Held   int       // the number of observations that the device had at the time
	Tries  int       // the number of consecutive failed attempts
	At     time.Time
	Next   time.Time // the earliest time at which the request may be sent again
	Read   bool      // a Read has determined whether the reason is Failed or Full
	// Resolved is true if the device has since accepted the request. The Refusal is still kept for an
	// hour, so that the retry delays also grow for a device that accepts an observation and then ends
	// it.
	Resolved bool
}

const (
	// quickTries is the number of attempts after which the retry delay is an hour or more.
	quickTries = 3
	// maxRefusals is the maximum number of refusals in an AutoHistory.
	maxRefusals = 2 * observe.MaxObservations

	day  = 24 * time.Hour
	week = 7 * day
)

// IsEmpty reports whether the AutoHistory contains nothing that needs to be stored.
func (h *AutoHistory) IsEmpty() bool {
	return h == nil || len(h.Refusals)+len(h.Cancels) == 0 && h.Alarms == [2]uint32{}
}

func (h *AutoHistory) first(match func(*Refusal) bool) *Refusal {
	for i := 0; h != nil && i < len(h.Refusals); i++ {
		if r := &h.Refusals[i]; match(r) {
			return r
		}
	}
	return nil
}

// Refused returns the recorded failure of the request k. It returns nil if no failure is recorded, or
// if the device has since accepted the request.
func (h *AutoHistory) Refused(k AutoKey) *Refusal {
	return h.first(func(r *Refusal) bool { return r.AutoKey == k && !r.Resolved })
}

// IsBusy reports whether the request k failed only because the device postponed it or did not
// acknowledge it.
func (h *AutoHistory) IsBusy(k AutoKey) bool {
	r := h.Refused(k)
	return r != nil && (r.Reason == Busy || r.Reason == Silent)
}

func (h *AutoHistory) forget(match func(Refusal) bool) {
	h.Refusals = slices.DeleteFunc(h.Refusals, match)
}

// Add records that an Observe or Write-Attributes request has just failed, at the time r.At. It returns r
// with the attempt count (Tries) and the retry time (Next) filled in. The argument wait is the retry delay
// that the device asked for, or the default delay. The caller may set r.Tries to include attempts that were
// not passed to Add.
func (h *AutoHistory) Add(r Refusal, wait time.Duration) Refusal {
	r.Tries = max(r.Tries, h.triesBefore(&r)+1)
	if r.Kind == AutoObservation && r.Reason == Failed {
		h.judgeFailure(&r, wait)
	}
	r.Next = r.At.Add(r.pause(wait))
	h.forget(func(old Refusal) bool { return old.AutoKey == r.AutoKey })
	h.Refusals = append(h.Refusals[:min(len(h.Refusals), maxRefusals-1)], r)
	return r
}

// NotBefore returns the earliest time at which the request k may be sent, or the zero time if there is no
// restriction. A full AutoHistory may have dropped the record of this request's failure. In that case, every
// request must wait until an hour after the latest recorded failure.
func (h *AutoHistory) NotBefore(k AutoKey) (at time.Time) {
	if r := h.Refused(k); r != nil {
		at = r.Next
	}
	if h != nil && len(h.Refusals) >= maxRefusals {
		at = timing.Max(at, h.Refusals[len(h.Refusals)-1].At.Add(time.Hour))
	}
	return at
}

// triesBefore returns how many earlier failed attempts count toward the retry delay of the failed request r.
// Attempts of the same request count, and so do two kinds of related request that failed within the last
// hour:
//
//   - observations of the same values through another path
//   - writes of different attributes to the same path
func (h *AutoHistory) triesBefore(r *Refusal) (tries int) {
	if r.Reason == Canceled {
		return 0
	}
	for i := range h.Refusals {
		switch old := &h.Refusals[i]; {
		case old.Kind != r.Kind:
		case old.AutoKey == r.AutoKey && !old.Resolved:
			tries = max(tries, old.Tries)
		case r.At.Sub(old.At) >= time.Hour:
		case old.Path == r.Path:
			tries = max(tries, old.Tries)
		case r.Kind != AutoObservation:
		case old.Path.Contains(r.Path):
			tries = max(tries, 1)
		case r.Path.Contains(old.Path):
			old.Tries = max(old.Tries, 2)
		}
	}
	return tries
}

// pause returns the delay before the request is retried. For temporary failures, the delay starts at
// wait and grows with the number of attempts. A permanent rejection is retried after a day, unless
// AutoHistory.Hasten shortens the delay.
func (r *Refusal) pause(wait time.Duration) time.Duration {
	switch {
	case !r.temporary():
		return day
	case r.Tries == 1:
		return wait
	case r.Tries < quickTries:
		return min(4*wait, day)
	case r.Tries == quickTries, r.Reason == Silent:
		return max(wait, time.Hour)
	case r.Tries == quickTries+1:
		return max(wait, 6*time.Hour)
	}
	return day
}

func (r *Refusal) temporary() bool {
	return r.Reason == Busy || r.Reason == Silent || r.Code == coap.InternalServerError
}

// isPersistent reports whether the failure is persistent enough to justify observing a different path or
// raising an alarm.
func (r *Refusal) isPersistent() bool {
	switch r.Reason {
	case Busy, Silent:
		return r.Tries >= quickTries
	case Canceled:
		return false
	}
	return true
}

// willRetrySoon reports whether the request was only lost or postponed, and has attempts left before it counts as persistent.
func (r *Refusal) willRetrySoon() bool { return r.Reason != Canceled && !r.isPersistent() }

// Accepted records that the device accepted the request k. held is the number of observations that the
// device has afterwards.
func (h *AutoHistory) Accepted(now time.Time, k AutoKey, held int) {
	if h == nil {
		return
	}
	h.forget(func(r Refusal) bool { return r.AutoKey == k && r.Reason == Silent }) // lost datagrams must not lengthen later delays
	for i := range h.Refusals {
		switch r := &h.Refusals[i]; {
		case r.AutoKey == k:
			r.Resolved = true
		case k.Kind == AutoAttributes || held <= r.Held:
		case r.Kind == Room: // the device has more capacity than assumed, and perhaps even more than this
			r.Held = held
			r.Tries = 0
			r.Next = now
		case r.Reason == Full:
			r.Reason = Rejected // the failure was not caused by a lack of capacity
		}
	}
}

// Registered gives rejected requests a new chance after the device has sent a Register, because the device
// may behave differently now. It shortens the retry delays, and forgets failures that are older than a week.
// While an alarm about incomplete observation is open, it forgets failures after only a day.
func (h *AutoHistory) Registered(now time.Time) {
	if h == nil {
		return
	}
	keep := week
	if h.Alarms != [2]uint32{} {
		keep = day
	}
	h.Cancels = nil
	h.forget(func(r Refusal) bool { return now.Sub(r.At) >= keep })
	h.Hasten()
}

// Hasten allows failed requests to be retried immediately. It is called when the device has changed and may
// now accept them. A request that has failed at least quickTries times still waits until an hour after its
// last failure.
func (h *AutoHistory) Hasten() {
	for i := 0; h != nil && i < len(h.Refusals); i++ {
		r := &h.Refusals[i]
		next := r.At
		if r.Tries >= quickTries {
			next = r.At.Add(time.Hour)
		}
		r.Next = timing.Min(r.Next, next)
	}
}

// Tidy deletes recorded failures that have become irrelevant. The argument set holds the device's
// observations. If observing a whole object or instance failed at least a day ago, and the device also
// rejects all the narrower observations below it, Tidy forgets that failure so that the whole is tried again.
func (h *AutoHistory) Tidy(now time.Time, set observe.Set) {
	if h == nil {
		return
	}
	old := &AutoHistory{Refusals: slices.Clone(h.Refusals)}
	h.forget(func(r Refusal) bool {
		if r.Resolved {
			return now.Sub(r.At) >= time.Hour
		}
		return r.Kind == AutoObservation && now.Sub(r.At) >= day && old.refusesAllBelow(r.Path, set)
	})
}

// refusesAllBelow reports whether set has observations below p, and the device has rejected all of
// them.
func (h *AutoHistory) refusesAllBelow(p lwm2m.Path, set observe.Set) (all bool) {
	for i := range set {
		if o := &set[i]; o.Paths[0] != p && p.Contains(o.Paths[0]) {
			all = h.Refused(AutoKeyOf(o)) != nil
			if !all {
				break
			}
		}
	}
	return all
}
