package devicetype

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/internal/domain/reading"
)

// Cause identifies the kind of request or observation that made a device send a message.
type Cause uint8

const (
	// Reported means that each value was chosen individually, by the device for a Send or by a user for
	// a Read.
	Reported Cause = iota
	// Surveyed means that the values are the response to a Read of whole objects or instances.
	Surveyed
	// Observed means that the values are a notification, which can repeat unchanged resources alongside
	// the changed one.
	Observed
	// AutoObserved means that the values are a notification of a whole object or instance, which the
	// server observes only for the resources marked autoObserve.
	AutoObserved
)

// news describes how the value being mapped relates to the values already known for its resource.
type news struct {
	// old is true if a newer value is already known. The value is added to the history but does not
	// change the device's current state.
	old bool
	// unasked is true if the value arrived only because the server observes more than the resources
	// marked autoObserve.
	unasked bool
	// idle is true if the value merely accompanied another value and is not known to have changed. It
	// still produces a measurement, but no event and no increase of an alarm's count.
	idle bool
	// repeated is true if the value equals the last known value and has the same device timestamp.
	repeated bool
	// recorded is true if another message provides the measurement; see Device.IsRecorded.
	recorded bool
}

// counts reports whether the reported value increases the count of an open alarm. It does not if it is a
// repeat, or if it merely accompanied another resource's change.
func (n news) counts() bool { return !n.idle && !n.repeated }

// reaches reports whether the reported value is sent to the named decoder. A value that merely accompanied
// another resource's change is normally not sent. The OMA meter decoder is the exception: the meter regards
// its payload as delivered, and the decoder can detect duplicates by the timestamps in the payload.
func (n news) reaches(decoder string) bool { return !n.idle || decoder == omameter.Name }

// newsOf classifies the value n by comparing it with the previous value of its resource. r is nil if
// the resource has no definition.
func (m *mapper) newsOf(n *lwm2m.Node, kind reading.Kind, r *Resource) news {
	v := news{old: kind == reading.Old, repeated: kind == reading.Repeat}
	v.unasked = m.device.Cause == AutoObserved && (r == nil || r.Mapping == nil || !r.Mapping.AutoObserve)
	v.recorded = m.device.IsRecorded != nil && m.device.IsRecorded(n.Path, n.Value)
	if m.device.Past == nil || !m.shared && !v.unasked && !v.recorded {
		return v
	}
	known, same := m.device.Past.Compare(n.Path, n.Value)
	if before := m.repeat(n.Path); before != nil && before.value >= 0 {
		known = true
		same = m.Values[before.value].Value == n.Value
	}
	v.idle = (m.shared || v.recorded) && same || v.unasked && !known
	return v
}

// judge determines whether the value n is new, old or a repeat. It uses Device.Judge if that is set,
// and otherwise Device.Old and the last known value.
func (m *mapper) judge(n *lwm2m.Node) reading.Verdict {
	if m.device.Judge != nil {
		return m.device.Judge(n.Path, n.At)
	}
	v := reading.Verdict{Telling: true}
	if m.outdated(n.Path, n.At) {
		v.Kind = reading.Old
	} else if m.device.Past != nil && n.At != 0 && m.outdated(n.Path, n.At-lwm2m.Stamp(time.Microsecond)) {
		if _, same := m.device.Past.Compare(n.Path, n.Value); same {
			v.Kind = reading.Repeat
		}
	}
	return v
}

// outdated reports whether the last known value of the resource p is newer than the timestamp s. The
// comparison is valid even if s is older than the period for which data is retained.
func (m *mapper) outdated(p lwm2m.Path, s lwm2m.Stamp) bool {
	if m.device.Judge != nil {
		return m.device.Judge(p, s).Kind == reading.Old
	}
	at, stamped := s.Resolve(m.now)
	return stamped && m.device.Old != nil && reading.Trusted(at, m.now) && m.device.Old(p, at)
}

// hasNeighbours reports whether a message has values for more than one path, not counting timestamp
// resources. Without such other values, a notification must be about its only resource, even if that
// resource's value is unchanged.
func hasNeighbours(nodes []lwm2m.Node) bool {
	var first lwm2m.Path
	for i := range nodes {
		switch p := nodes[i].Path; {
		case p.Len() < 3, p == first, IsTimestamp(p), isFraction(p):
		case first.IsRoot():
			first = p
		default:
			return true
		}
	}
	return false
}
