package devicetype

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
)

// The types of the alarms that report mapping problems. The resource's path is appended to the first
// two.
const (
	NoMappingFound  = "c8y_LWM2MNoMappingFound_" // MINOR: the resource has no definition
	MappingFailed   = "c8y_LWM2MMappingFailed_"  // MAJOR: the resource's value cannot be mapped
	MappingProblems = "c8y_LWM2MMappingProblems" // MAJOR: more than MaxProblems resources have one of these problems
)

// The values of Problem.Failed, which distinguish a resource that has no definition from one whose value
// could not be mapped.
const (
	unmapped = false
	failed   = true
)

// problemEvidence records whether the current message's values confirm or resolve one open mapping problem: an alarm
// about a resource that is undefined or whose values cannot be mapped.
type problemEvidence struct {
	alarm     int  // index of the problem's alarm in Alarms; -1 if there is none
	bad, fine bool // whether the message had values with the problem, and values without it
}

// raiseProblem raises an alarm because the value n could not be mapped, or increases the alarm's count. The
// argument kind is the value for Problem.Failed. The argument what explains the failure, and is empty for a
// value that could not be decoded. Objects 0, 1 and 2 never raise such alarms, because the server manages
// them itself.
func (m *mapper) raiseProblem(kind bool, n *lwm2m.Node, when Time, what string) {
	if !n.Path.IsRoot() && n.Path.Object() <= 2 || m.news.old {
		return
	}
	p := Problem{kind, n.Path.Prefix(3)}
	i := slices.Index(m.state.Problems, p)
	if i >= 0 {
		m.marks[i].bad = true
	}
	full := i < 0 && len(m.state.Problems) == MaxProblems
	switch {
	case m.news.unasked, !p.Failed && m.device.Cause == Surveyed:
		return // nobody requested this particular resource
	case !m.news.counts() && (i >= 0 || full && m.state.More):
		return
	case full:
		m.raiseSummaryAlarm(when)
		return
	}
	if i < 0 {
		i = len(m.marks)
		m.state.Problems = append(slices.Clip(m.state.Problems), p)
		m.Changed = true
		m.marks = append(m.marks, problemEvidence{alarm: -1})
	}
	mark := &m.marks[i]
	mark.bad = true
	if mark.alarm >= 0 {
		m.Alarms[mark.alarm].Count++
		m.Alarms[mark.alarm].Time = when
		return
	}
	mark.alarm = len(m.Alarms)
	if !p.Failed {
		what = m.adviseOnUndefined(p.Path)
	}
	m.Alarms = append(m.Alarms, p.alarm(n, NameOf(m.device.Protocols, n.Path, m.version(n.Path)), when, what))
}

// adviseOnUndefined says how to get the values of a resource without a definition mapped.
func (m *mapper) adviseOnUndefined(p lwm2m.Path) string {
	object := p.Object()
	version := cmp.Or(m.version(p), lwm2m.Version{Major: 1})
	advice := fmt.Sprintf("upload the definition of object %d", object)
	if m.device.Protocols.Protocol(object, m.version(p)) != nil {
		advice = fmt.Sprintf("upload a definition of version %s of object %d that has this resource", version, object)
	} else if slices.ContainsFunc(m.device.Protocols.Protocols(), func(other *Protocol) bool { return other.Object.ID == object }) {
		advice = fmt.Sprintf("upload the definition of version %s of object %d, because the device uses that version and only others are defined", version, object)
	}
	return "To map them, " + advice + ". Then record the object, or add a mapping for the resource."
}

// alarm builds the alarm that reports the mapping problem p for the value n of the resource with the given name.
// The argument what explains why the value failed, and is empty if the value could not be decoded.
// For a resource without a definition, it is the advice.
func (p Problem) alarm(n *lwm2m.Node, name string, when Time, what string) MappedAlarm {
	a := MappedAlarm{Time: when, Path: p.Path, Type: p.alarmType(), Status: "ACTIVE", Count: 1}
	if !p.Failed {
		a.Severity = "MINOR"
		a.Text = "No device type defines the resource " + p.Path.String() + ". Its values are stored, but not mapped. " + what
		return a
	}
	if what == "" {
		a.Severity = "MAJOR"
		a.Text = unreadableText(n.Path, name)
		return a
	}
	value := n.Value.String()
	if len(value) > 60 {
		value = strings.ToValidUTF8(value[:60], "") + "…"
	}
	a.Severity = "MAJOR"
	a.Text = fmt.Sprintf("The value %q of %s %s.", value, name, what)
	return a
}

func (p Problem) alarmType() string {
	if p.Failed {
		return MappingFailed + p.Path.String()
	}
	return NoMappingFound + p.Path.String()
}

// raiseSummaryAlarm raises the summary alarm MappingProblems, or increases its count. Only MaxProblems mapping problems
// of a device get individual alarms, and the summary alarm stands for all further problems.
func (m *mapper) raiseSummaryAlarm(when Time) {
	if m.summary >= 0 {
		m.Alarms[m.summary].Count++
		m.Alarms[m.summary].Time = when
		return
	}
	m.summary = len(m.Alarms)
	if !m.state.More {
		m.state.More = true
		m.Changed = true
	}
	m.Alarms = append(m.Alarms, MappedAlarm{
		Time: when, Type: MappingProblems, Severity: "MAJOR", Status: "ACTIVE", Count: 1,
		Text: fmt.Sprintf("More than %d resources have no device type, or have values that cannot be mapped. "+
			"No separate alarms are raised for the additional resources.", MaxProblems),
	})
}

// recordNoProblem records that a value at p was processed without the given kind of mapping problem, so that
// [mapper.clearResolvedProblems] can later clear that problem's alarm.
func (m *mapper) recordNoProblem(kind bool, p lwm2m.Path) {
	if len(m.state.Problems) == 0 || m.news.old {
		return
	}
	if i := slices.Index(m.state.Problems, Problem{kind, p.Prefix(3)}); i >= 0 {
		m.marks[i].fine = true
	}
}

// clearResolvedProblems clears the alarms for mapping problems that the current message has shown to be resolved. If the
// message has several values or instances of a resource, all of them must be free of the problem.
func (m *mapper) clearResolvedProblems() {
	var few [MaxProblems]Problem
	left := few[:0]
	gone := false
	for i, p := range m.state.Problems {
		if m.marks[i].fine && !m.marks[i].bad {
			m.clear(p.Path, Time{At: m.now}, p.alarmType())
			gone = true
			continue
		}
		left = append(left, p)
	}
	if gone {
		m.state.Problems = append([]Problem(nil), left...)
		m.Changed = true
	}
	if m.state.More && m.summary < 0 && len(m.state.Problems) < MaxProblems { // the remaining resources get their own alarms with their next values
		m.clear(lwm2m.Path{}, Time{At: m.now}, MappingProblems)
		m.state.More = false
		m.Changed = true
	}
}

// Settle clears a device's mapping alarms that no longer apply, without waiting for new values. An alarm can
// stop applying when the device protocols or settings change, or when an instance is removed (Device.Gone).
// Like [Map], Settle writes its result to the argument out and returns the new state.
func Settle(now time.Time, d *Device, s MappingState, out *MappingResult) MappingState {
	m := out.begin(now, d, s)
	for _, p := range s.Problems {
		m.marks = append(m.marks, problemEvidence{alarm: -1, fine: !m.persists(p)})
	}
	for _, raised := range s.Raised {
		if !m.raises(raised) {
			m.release(raised, Time{At: now})
		}
	}
	m.releaseGone()
	m.clearReleased()
	m.clearResolvedProblems()
	return m.end()
}

// persists reports whether the mapping problem p still applies under the current device protocols (object
// definitions and mappings).
//
// An undefined resource does not count as a problem if the server observes its object automatically. It
// becomes a problem only when the device reports it outside that observation.
func (m *mapper) persists(p Problem) bool {
	r := m.resource(p.Path)
	set := m.device.Protocols
	switch {
	case !p.Failed:
		return r == nil && !set.InRegistry(p.Path, m.version(p.Path)) && !set.Observes(p.Path.Object())
	case r == nil:
		return false
	case !m.device.BuiltInOff && (p.Path.Object() == location || p.Path.Object() == connectivity):
		return true
	}
	to := r.Mapping
	return to != nil && (to.Measurement != nil || to.Alarm != nil && to.Alarm.When != nil || slices.Contains(to.Actions, Action{Name: UpdateRssi}))
}

// raises reports whether the mapping rule behind an open alarm still exists: whether the resource raised.Path
// still has a rule that raises and clears alarms of type raised.Type.
func (m *mapper) raises(raised Raised) bool {
	r := m.resource(raised.Path)
	return r != nil && r.Mapping != nil && r.Mapping.Alarm != nil && r.Mapping.Alarm.When != nil &&
		expand(r.Mapping.Alarm.Type, raised.Path) == raised.Type && r.Mapping.Alarm.Status != Cleared
}
