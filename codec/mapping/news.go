package mapping

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/internal/omameter"
	"dormouse/internal/reading"
)

// Cause says why a device sent a message.
type Cause uint8

const (
	// Reported values were each chosen: by the device for a Send, or by a person for a Read.
	Reported Cause = iota
	// Surveyed values answer a Read of whole objects or instances.
	Surveyed
	// Observed values are a notification. It repeats the unchanged neighbours of what has changed.
	Observed
	// AutoObserved values are a notification of a whole object or instance, of which only the
	// resources that are marked autoObserve were asked for.
	AutoObserved
)

// news says what the value that is being mapped adds to what is known.
type news struct {
	// old: a newer value is known. This one enters the history, and changes nothing that is current.
	old bool
	// unasked: it came only because the server observes more than is marked.
	unasked bool
	// idle: it came along with another value, and no change of its own is known. It is a
	// measurement, but nothing has happened.
	idle bool
	// repeated: it is the last value again, with the same time of the device.
	repeated bool
}

// counts reports whether the value counts an open alarm up.
func (n news) counts() bool { return !n.idle && !n.repeated }

// reaches reports whether the value goes to a decoder. A meter's payload always does: the meter
// takes it for delivered, and the times inside it tell a repeat.
func (n news) reaches(decoder string) bool { return !n.idle || decoder == omameter.Name }

// newsOf compares a value with the one before it. r is nil for a resource that nobody defined.
func (m *mapper) newsOf(n *lwm2m.Node, kind reading.Kind, r *protocol.Resource) news {
	v := news{old: kind == reading.Old, repeated: kind == reading.Repeat}
	v.unasked = m.device.Cause == AutoObserved && (r == nil || r.Mapping == nil || !r.Mapping.AutoObserve)
	if m.device.Past == nil || !m.shared && !v.unasked {
		return v
	}
	known, same := m.device.Past.Compare(n.Path, n.Value)
	if before := m.repeat(n.Path); before != nil && before.value >= 0 {
		known, same = true, m.Values[before.value].Value == n.Value
	}
	v.idle = m.shared && same || v.unasked && !known
	return v
}

// judge asks Device.Judge. Without one it makes a verdict of Device.Old and the last value.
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

// outdated reports whether p has a last value that is newer than a stamp.
// A stamp that retention has passed still tells that its value is old.
func (m *mapper) outdated(p lwm2m.Path, s lwm2m.Stamp) bool {
	if m.device.Judge != nil {
		return m.device.Judge(p, s).Kind == reading.Old
	}
	at, stamped := s.Resolve(m.now)
	return stamped && m.device.Old != nil && reading.Trusted(at, m.now) && m.device.Old(p, at)
}

// hasNeighbours reports whether a message has values of several paths, apart from their times.
// If it has only one, that is what the device notifies of, also when it is the same again.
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
