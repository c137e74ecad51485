package autoobserve

import (
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/timing"
)

// History is what the server has learnt of a device. It outlives registrations. A nil History
// can be read, and is empty.
type History struct {
	Refusals []Refusal
	// Cancels are observations that the server has given up, and that take room on the device
	// until it is told.
	Cancels observe.Set
	// Alarms are checksums of the texts of the open alarms, 0 for none: one about observations,
	// one about attributes.
	Alarms [2]uint32
}

// Kind is what was refused.
type Kind uint8

// The numbers of kinds and reasons are stored.
const (
	Observation Kind = iota
	Composite        // the Path is the first of its paths
	Attributes
	Room // one observation more than Held; the Path is the one that showed it
)

// Reason is what the server makes of a refusal.
type Reason uint8

// The reasons for a refusal.
const (
	Rejected Reason = iota // the device does not do this
	Missing                // it does not have the path
	Failed                 // it has an error of its own
	Full                   // it fails to observe a resource that it can read
	Busy                   // it asks for patience, or acknowledges and does not answer
	Silent                 // it does not acknowledge
	Canceled               // a person has ended the observation
)

// ReasonOf judges the code of an answer. A success counts as Rejected: without the Observe
// option it makes no observation (RFC 7641 section 4.1).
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

// Key names a request.
type Key struct {
	Kind Kind
	Path lwm2m.Path
	Text string // of attributes
}

// KeyOf names the request that makes an observation.
func KeyOf(o *observe.Observation) Key {
	if o.Composite {
		return Key{Kind: Composite, Path: o.Paths[0]}
	}
	return Key{Path: o.Paths[0]}
}

// Refusal is the newest refusal of a request.
type Refusal struct {
	Key
	Reason Reason
	Code   coap.Code // Empty: there was no answer
	Held   int       // how many observations the device had then
	Tries  int       // how many it has refused in a row
	At     time.Time
	Next   time.Time // the request is not sent again before
	Read   bool      // a Read has shown whether the reason is Failed or Full
	// Resolved says that the device has accepted the request since. The refusal is kept for an
	// hour, so that the pauses also grow for a device that accepts and then ends an observation.
	Resolved bool
}

const (
	// quickTries is how often a request is sent before the pauses are an hour or more.
	quickTries = 3
	// maxRefusals bounds a History.
	maxRefusals = 2 * observe.MaxObservations

	day  = 24 * time.Hour
	week = 7 * day
)

// IsEmpty reports that there is nothing to store.
func (h *History) IsEmpty() bool {
	return h == nil || len(h.Refusals)+len(h.Cancels) == 0 && h.Alarms == [2]uint32{}
}

func (h *History) first(match func(*Refusal) bool) *Refusal {
	for i := 0; h != nil && i < len(h.Refusals); i++ {
		if r := &h.Refusals[i]; match(r) {
			return r
		}
	}
	return nil
}

// Refused returns the refusal of a request, nil if there is none or it is resolved.
func (h *History) Refused(k Key) *Refusal {
	return h.first(func(r *Refusal) bool { return r.Key == k && !r.Resolved })
}

// IsBusy reports that the device has only put a request off, or has not heard it.
func (h *History) IsBusy(k Key) bool {
	r := h.Refused(k)
	return r != nil && (r.Reason == Busy || r.Reason == Silent)
}

func (h *History) forget(match func(Refusal) bool) { h.Refusals = slices.DeleteFunc(h.Refusals, match) }

// Add notes a refusal that has just come at r.At, and returns it with its Tries and Next. wait is
// the pause that the device asked for, or the default. r.Tries may count tries that Add has not seen.
func (h *History) Add(r Refusal, wait time.Duration) Refusal {
	r.Tries = max(r.Tries, h.triesBefore(&r)+1)
	if r.Kind == Observation && r.Reason == Failed {
		h.judgeFailure(&r, wait)
	}
	r.Next = r.At.Add(r.pause(wait))
	h.forget(func(old Refusal) bool { return old.Key == r.Key })
	h.Refusals = append(h.Refusals[:min(len(h.Refusals), maxRefusals-1)], r)
	return r
}

// NotBefore is the earliest time for a request, zero for any. A device that has filled its
// History gets no request for an hour after each refusal, because the refusal may not be kept.
func (h *History) NotBefore(k Key) (at time.Time) {
	if r := h.Refused(k); r != nil {
		at = r.Next
	}
	if h != nil && len(h.Refusals) >= maxRefusals {
		at = timing.Max(at, h.Refusals[len(h.Refusals)-1].At.Add(time.Hour))
	}
	return at
}

// triesBefore counts earlier refusals of a request. Another way to the same values or another
// choice of attributes, refused within the hour, counts as a try too.
func (h *History) triesBefore(r *Refusal) (tries int) {
	if r.Reason == Canceled {
		return 0
	}
	for i := range h.Refusals {
		switch old := &h.Refusals[i]; {
		case old.Kind != r.Kind:
		case old.Key == r.Key && !old.Resolved:
			tries = max(tries, old.Tries)
		case r.At.Sub(old.At) >= time.Hour:
		case old.Path == r.Path:
			tries = max(tries, old.Tries)
		case r.Kind != Observation:
		case old.Path.Contains(r.Path):
			tries = max(tries, 1)
		case r.Path.Contains(old.Path):
			old.Tries = max(old.Tries, 2)
		}
	}
	return tries
}

// pause is how long the request rests. A refusal for good has a day, but see Hasten.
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

// lasting reports a refusal that is worth another way, or an alarm.
func (r *Refusal) lasting() bool {
	switch r.Reason {
	case Busy, Silent:
		return r.Tries >= quickTries
	case Canceled:
		return false
	}
	return true
}

// Accepted notes that the device took a request. held is how many observations it has now.
func (h *History) Accepted(now time.Time, k Key, held int) {
	if h == nil {
		return
	}
	h.forget(func(r Refusal) bool { return r.Key == k && r.Reason == Silent }) // lost datagrams do not add up
	for i := range h.Refusals {
		switch r := &h.Refusals[i]; {
		case r.Key == k:
			r.Resolved = true
		case k.Kind == Attributes || held <= r.Held:
		case r.Kind == Room: // it has more room than it seemed, and perhaps still more
			r.Held, r.Tries, r.Next = held, 0, now
		case r.Reason == Full:
			r.Reason = Rejected // the cause was not room
		}
	}
}

// Registered notes a Register, after which the device may do what it refused before. Refusals
// shape the plan for a week, or for a day if an alarm says that the plan falls short.
func (h *History) Registered(now time.Time) {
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

// Hasten ends the pauses because the device has changed. A request that it has refused
// quickTries times still waits for an hour.
func (h *History) Hasten() {
	for i := 0; h != nil && i < len(h.Refusals); i++ {
		r := &h.Refusals[i]
		next := r.At
		if r.Tries >= quickTries {
			next = r.At.Add(time.Hour)
		}
		r.Next = timing.Min(r.Next, next)
	}
}

// Tidy forgets refusals that have no use any more. set are the observations of the device. An
// object or instance gets another try if for a day the device has refused all that is below it.
func (h *History) Tidy(now time.Time, set observe.Set) {
	if h == nil {
		return
	}
	old := &History{Refusals: slices.Clone(h.Refusals)}
	h.forget(func(r Refusal) bool {
		if r.Resolved {
			return now.Sub(r.At) >= time.Hour
		}
		return r.Kind == Observation && now.Sub(r.At) >= day && old.refusesAllBelow(r.Path, set)
	})
}

func (h *History) refusesAllBelow(p lwm2m.Path, set observe.Set) (all bool) {
	for i := range set {
		if o := &set[i]; o.Paths[0] != p && p.Contains(o.Paths[0]) {
			if all = h.Refused(KeyOf(o)) != nil; !all {
				break
			}
		}
	}
	return all
}
