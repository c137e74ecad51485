package mapping

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
)

// The alarms of the mapping itself. The first two are followed by the resource's path.
const (
	NoMappingFound  = "c8y_LWM2MNoMappingFound_" // MINOR: nobody defined the resource
	MappingFailed   = "c8y_LWM2MMappingFailed_"  // MAJOR: its value cannot be mapped
	MappingProblems = "c8y_LWM2MMappingProblems" // MAJOR: there are more than MaxProblems of both
)

// The kinds of a problem, as Problem.Failed has them.
const (
	unmapped = false
	failed   = true
)

// mark is what this message says about an open problem.
type mark struct {
	alarm     int  // its place in Alarms, -1 for none
	bad, fine bool // values that show it, and values without it
}

// problem raises the alarm of a resource, or counts in it. Objects 0, 1 and 2 never raise
// one: their values are the server's own business. what says why a value failed; it is empty for
// one that could not be read.
func (m *mapper) problem(kind bool, n *lwm2m.Node, when Time, what string) {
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
		return // nobody chose this resource
	case !m.news.counts() && (i >= 0 || full && m.state.More):
		return
	case full:
		m.sumUp(when)
		return
	}
	if i < 0 {
		i = len(m.marks)
		m.state.Problems, m.Changed = append(slices.Clip(m.state.Problems), p), true
		m.marks = append(m.marks, mark{alarm: -1})
	}
	mark := &m.marks[i]
	mark.bad = true
	if mark.alarm >= 0 {
		m.Alarms[mark.alarm].Count++
		m.Alarms[mark.alarm].Time = when
		return
	}
	mark.alarm = len(m.Alarms)
	m.Alarms = append(m.Alarms, p.alarm(n, when, what))
}

func (p Problem) alarm(n *lwm2m.Node, when Time, what string) Alarm {
	a := Alarm{Time: when, Path: p.Path, Type: p.alarmType(), Status: "ACTIVE", Count: 1}
	if !p.Failed {
		a.Severity, a.Text = "MINOR", "No device type defines the resource "+p.Path.String()+". Its values are kept; upload the definition of object "+strconv.Itoa(int(p.Path.Object()))+" to map them."
		return a
	}
	if what == "" {
		a.Severity, a.Text = "MAJOR", unreadableText(n.Path)
		return a
	}
	value := n.Value.String()
	if len(value) > 60 {
		value = strings.ToValidUTF8(value[:60], "") + "…"
	}
	a.Severity, a.Text = "MAJOR", fmt.Sprintf("The value %q of %s %s.", value, n.Path, what)
	return a
}

func (p Problem) alarmType() string {
	if p.Failed {
		return MappingFailed + p.Path.String()
	}
	return NoMappingFound + p.Path.String()
}

// sumUp raises the one alarm for all problems that find no place.
func (m *mapper) sumUp(when Time) {
	if m.summary >= 0 {
		m.Alarms[m.summary].Count++
		m.Alarms[m.summary].Time = when
		return
	}
	m.summary = len(m.Alarms)
	if !m.state.More {
		m.state.More, m.Changed = true, true
	}
	m.Alarms = append(m.Alarms, Alarm{
		Time: when, Type: MappingProblems, Severity: "MAJOR", Status: "ACTIVE", Count: 1,
		Text: fmt.Sprintf("More than %d resources have no device type, or values that cannot be mapped. The further ones have no alarm of their own.", MaxProblems),
	})
}

// fine notes a value that does not have a problem.
func (m *mapper) fine(kind bool, p lwm2m.Path) {
	if len(m.state.Problems) == 0 || m.news.old {
		return
	}
	if i := slices.Index(m.state.Problems, Problem{kind, p.Prefix(3)}); i >= 0 {
		m.marks[i].fine = true
	}
}

// settle clears the alarms whose cause is gone: of a resource with several values or
// instances, all must be fine.
func (m *mapper) settle() {
	var few [MaxProblems]Problem
	left, gone := few[:0], false
	for i, p := range m.state.Problems {
		if m.marks[i].fine && !m.marks[i].bad {
			m.clear(p.Path, Time{At: m.now}, p.alarmType())
			gone = true
			continue
		}
		left = append(left, p)
	}
	if gone {
		m.state.Problems, m.Changed = append([]Problem(nil), left...), true
	}
	if m.state.More && m.summary < 0 && len(m.state.Problems) < MaxProblems { // who is left gets an alarm of its own with its next value
		m.clear(lwm2m.Path{}, Time{At: m.now}, MappingProblems)
		m.state.More, m.Changed = false, true
	}
}

// Settle clears the alarms whose cause went with a change of the protocols or settings, or with
// an instance (Device.Gone), without waiting for the next values. It makes a Result as Map does.
func Settle(now time.Time, d *Device, s State, out *Result) State {
	m := out.begin(now, d, s)
	for _, p := range s.Problems {
		m.marks = append(m.marks, mark{alarm: -1, fine: !m.persists(p)})
	}
	for _, raised := range s.Raised {
		if !m.raises(raised) {
			m.release(raised, Time{At: now})
		}
	}
	m.releaseGone()
	m.clearReleased()
	m.settle()
	return m.end()
}

// persists reports whether the protocols in force still give cause for a problem. In an object
// that the server observes by itself, a resource without a definition is none until the device
// reports it in another way.
func (m *mapper) persists(p Problem) bool {
	r, set := m.resource(p.Path), m.device.Protocols
	switch {
	case !p.Failed:
		return r == nil && !set.InRegistry(p.Path, m.version(p.Path)) && !set.Observes(p.Path.Object())
	case r == nil:
		return false
	case !m.device.BuiltInOff && (p.Path.Object() == location || p.Path.Object() == connectivity):
		return true
	}
	to := r.Mapping
	return to != nil && (to.Measurement != nil || to.Alarm != nil && to.Alarm.When != nil || slices.Contains(to.Actions, protocol.Action{Name: protocol.UpdateRssi}))
}

// raises reports that the mapping of a resource can still raise and clear an alarm.
func (m *mapper) raises(raised Raised) bool {
	r := m.resource(raised.Path)
	return r != nil && r.Mapping != nil && r.Mapping.Alarm != nil && r.Mapping.Alarm.When != nil &&
		expand(r.Mapping.Alarm.Type, raised.Path) == raised.Type && r.Mapping.Alarm.Status != protocol.Cleared
}
