package observework

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/trace"
)

// The observation states of a marked resource, as they appear in the API.
const (
	StateObserved = "OBSERVED"
	StateQuiet    = "QUIET"
	StateWaiting  = "WAITING"
	StateRefused  = "REFUSED"
	StateNoRoom   = "NO_ROOM"
	StateCanceled = "CANCELED"
)

// AutoStatus describes how a resource that is marked for automatic observation is observed, or why it is
// not observed.
type AutoStatus struct {
	Path  lwm2m.Path
	State string
	Via   lwm2m.Path // the path that is observed or requested: the resource, its instance or its object
	// Attributes lists the attributes in effect on Via. Unshared lists the resource's own attributes
	// that cannot be applied to an observation of several resources. Refused lists the attributes that
	// the device rejects.
	Attributes, Unshared, Refused string
	Cause                         string    // why the resource is not observed, phrased as a clause
	Next                          time.Time // the earliest time of the next attempt; zero if there is no delay

	byHand   bool // a user created the observation of Via
	changing bool // different attributes have yet to be written to the device
	lasting  bool // Cause or Refused is persistent enough to raise an alarm

	unanswered bool // the last request got no response, and is repeated at the device's next message
}

// Explain returns the AutoStatus of each resource that is marked for automatic observation, sorted by path. The
// argument steps is the result of [AutoPlan], and the argument set holds the device's current observations. The
// callback attributesAt returns a path's notification attributes: those that the device has, and those that
// users have set manually.
func Explain(w *Wanted, h *AutoHistory, steps []AutoStep, set observe.Set, attributesAt func(lwm2m.Path) (held, byHand []query.Attribute)) (all []AutoStatus) {
	planned := map[lwm2m.Path]*AutoStep{}
	observed := map[lwm2m.Path]*observe.Observation{}
	for i := range steps {
		planned[steps[i].Path] = &steps[i]
	}
	for i := range set {
		for _, p := range set[i].Paths {
			if !set[i].Pending {
				observed[p] = &set[i]
			}
		}
	}
	for _, m := range w.Marked {
		for _, instance := range m.Instances {
			for _, r := range m.Resources {
				if r.Unit {
					continue
				}
				s := AutoStatus{Path: lwm2m.NewPath(m.Object, instance, r.ID)}
				if via, o := nearest(observed, s.Path); o != nil {
					s.State = StateObserved
					s.Via = via
					s.byHand = !o.Auto
					held, byHand := attributesAt(via)
					s.explainAttributes(h, planned[via], r.Attributes, held, byHand)
				} else {
					_, step := nearest(planned, s.Path)
					s.explainGap(h, step)
				}
				all = append(all, s)
			}
		}
	}
	return all
}

// MarkQuiet updates the result of Explain, setting StateQuiet for each resource that depends on an
// observation whose notifications have stopped. quiet[i] is true if the device may have lost the
// observation set[i].
func MarkQuiet(all []AutoStatus, set observe.Set, quiet []bool) {
	isQuiet := map[lwm2m.Path]bool{} // false if a confirmed observation also covers the path
	for i := range set {
		for _, p := range set[i].Paths {
			if was, known := isQuiet[p]; (quiet[i] || !set[i].Pending) && (was || !known) {
				isQuiet[p] = quiet[i]
			}
		}
	}
	for i := range all {
		if s := &all[i]; (s.State == StateObserved || s.State == StateWaiting || s.unanswered) && isQuiet[s.Via] {
			s.State = StateQuiet
			s.Next = time.Time{}
		}
	}
}

// nearest returns the entry for p or, failing that, for the nearest ancestor of p, together with the
// entry's path. It returns p and nil if there is no such entry.
func nearest[T any](entries map[lwm2m.Path]*T, p lwm2m.Path) (lwm2m.Path, *T) {
	for n := p.Len(); n >= 0; n-- {
		if entry := entries[p.Prefix(n)]; entry != nil {
			return p.Prefix(n), entry
		}
	}
	return p, nil
}

// explainAttributes fills in the attribute fields of s by comparing the resource's own attributes with
// those of the observation that covers it. step is nil if that observation is not part of the plan.
func (s *AutoStatus) explainAttributes(h *AutoHistory, step *AutoStep, own, held, byHand []query.Attribute) {
	var planned []query.Attribute
	if step != nil {
		planned = step.Attributes
	}
	want := Combine(planned, byHand)
	offer := h.Offer(s.Via, want)
	if r := h.Refused(AttributesKey(s.Via, want)); r != nil {
		s.lasting = r.isPersistent()
	}
	if r := h.Refused(AttributesKey(s.Via, offer)); r != nil && r.isPersistent() {
		offer = nil
		s.Next = r.Next
	}
	s.Attributes, s.Refused, s.changing = AttributesText(held), AttributesText(Except(want, offer)), !SameAttributes(held, offer)
	if s.Via != s.Path {
		s.Unshared = AttributesText(Except(own, want))
	}
}

// explainGap fills in the state, the cause and the retry time of a resource that no observation covers.
// step is the planned observation that would cover the resource.
func (s *AutoStatus) explainGap(h *AutoHistory, step *AutoStep) {
	s.Via = step.Path
	r := h.Refused(AutoKey{Path: step.Path})
	room := h.limitRefusal()
	switch {
	case step.NoRoom && room != nil:
		s.State = StateNoRoom
		s.Next = room.Next
		s.lasting = true
		s.Cause = fmt.Sprintf("the device accepts no more than %d observations", room.Held)
		if room.Held == 1 {
			s.Cause = "the device accepts only one observation"
		}
	case step.NoRoom:
		s.State = StateNoRoom
		s.lasting = true
		s.Cause = fmt.Sprintf("the server keeps at most %d observations per device", observe.MaxObservations)
	case r == nil:
		s.State = StateWaiting
		s.Cause = "the server will request the observation when the device next checks in"
	case r.Reason == Canceled:
		s.State = StateCanceled
		s.Next = r.Next
		s.Cause = "a command has canceled the observation"
	default:
		s.State = StateRefused
		s.Next = r.Next
		s.Cause = r.cause()
		s.lasting = r.isPersistent()
		s.unanswered = r.Reason == Silent && !s.lasting
	}
}

// cause describes the rejection to a user, as a clause for AutoStatus.Cause.
func (r *Refusal) cause() string {
	switch {
	case r.Code.IsSuccess():
		return "the device returned the value once, but did not accept the observation"
	case r.Code != coap.Empty:
		return "the device responded with " + trace.CodeText(r.Code)
	case r.Reason == Rejected:
		return "the device did not send a usable response"
	}
	return "the device did not respond"
}

// Sentences describes a resource's observation status in complete sentences for a user. The argument valued
// is true if the resource has a last known value.
func (s *AutoStatus) Sentences(valued bool) string {
	var text string
	switch {
	case s.State == StateWaiting:
		return "Not observed yet: " + s.Cause + "."
	case s.State == StateQuiet:
		return "Quiet: the device may have lost the observation of " + s.Via.String() +
			". The server will renew it unless a notification arrives."
	case s.State != StateObserved:
		return "Not observed: " + s.Cause + "."
	case s.byHand:
		text = "Observed through an observe command for " + s.Via.String() + "."
	case s.Via == s.Path:
		text = "Observed individually."
	default:
		text = "Observed as part of " + s.Via.String() + "."
	}
	if !valued {
		text += " The device has not sent a value for this resource."
	}
	if s.Unshared != "" {
		text += " A shared observation cannot use " + s.Unshared + "."
	}
	if s.Refused != "" {
		text += " The device rejected " + s.Refused + ", and may still use earlier attribute values."
	}
	if s.changing {
		text += " The attributes will be updated when the device next checks in."
	}
	return text
}

// maxNamed is the maximum number of paths listed in the text of an alarm.
const maxNamed = 30

// AlarmTexts returns the texts of two alarms: the first about resources that are not observed, and the
// second about attributes that the device rejects. An empty text means that the alarm is not needed.
func AlarmTexts(all []AutoStatus) [2]string {
	return [2]string{
		alarmText(all, "Not observed: %s. Cause: %s.", func(s *AutoStatus) string { return s.Cause }),
		alarmText(all, "Observed without some attributes: %s. The device rejected %s.", func(s *AutoStatus) string { return s.Refused }),
	}
}

// alarmText builds the text of an alarm, with one sentence for each distinct cause. sentence is a
// format string that takes the affected paths and the cause. Temporary problems are left out.
func alarmText(all []AutoStatus, sentence string, causeOf func(*AutoStatus) string) string {
	var causes, said []string
	paths := map[string][]string{}
	count := 0
	for i := range all {
		cause := causeOf(&all[i])
		if cause == "" || !all[i].lasting {
			continue
		}
		count++
		if count > maxNamed {
			continue
		}
		if !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
		paths[cause] = append(paths[cause], all[i].Path.String())
	}
	for _, cause := range causes {
		said = append(said, fmt.Sprintf(sentence, strings.Join(paths[cause], ", "), cause))
	}
	if count > maxNamed {
		said = append(said, fmt.Sprintf("The device's page lists %d more.", count-maxNamed))
	}
	return strings.Join(said, " ")
}
