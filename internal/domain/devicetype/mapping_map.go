package devicetype

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/rule"
)

// mapper holds the working state of one call of Map.
type mapper struct {
	*MappingResult
	scratch
	device *Device
	now    time.Time
	nodes  []lwm2m.Node
	state  MappingState

	kinds       map[measurementKind]int // index of the newest measurement of each kind; built only if there are many
	summary     int                     // index in Alarms of the MappingProblems alarm; -1 if there is none
	place       position
	budgets     [2]rule.Budget // for the newest and for older values; see mapper.budget
	shared      bool           // the message is a notification that contains several paths
	unitsListed bool           // scratch.units has been filled

	linked int // the number of measurements that have been added to kinds
	latest int // index of the first of the measurements with the latest time

	// A history has many values of one resource, so the last results of resource and seriesOf are kept.
	defined struct {
		path     lwm2m.Path
		resource *Resource
	}
	named struct {
		path lwm2m.Path
		names
	}

	index  int        // index in nodes of the value being mapped
	news   news       // how that value relates to earlier values
	stated lwm2m.Unit // the unit in which the device has stated that value

	owners   *Owners
	listed   bool                   // scratch.known and scratch.reported have been filled
	existing map[series.Series]bool // the device's stored series, without units; nil until loaded
}

// scratch holds the buffers that successive mappers reuse to avoid allocations.
type scratch struct {
	stamps          []stamp           // timestamps reported by object instances
	repeated        []repeat          // resources that have several values in the message, sorted by path
	marks           []problemEvidence // one entry for each entry of state.Problems
	known, reported []source          // sorted paths that have a last known value, and that occur in the message
	released        []released
	units           []int // indexes in nodes of the values of resource 5701, sorted by path and time
	paths           []lwm2m.Path
	names           nameCache
}

// begin resets the result and returns its mapper, initialized for the device d and its state s.
func (r *MappingResult) begin(now time.Time, d *Device, s MappingState) *mapper {
	r.reset()
	r.Units = d.StatedUnits
	m := &r.mapper
	*m = mapper{MappingResult: r, scratch: m.scratch, device: d, now: now, state: s, summary: -1, owners: d.Owners}
	return m
}

// end returns the device's new state and resets the mapper, so that the mapper keeps no references to
// the device.
func (m *mapper) end() MappingState {
	s := m.state
	*m = mapper{scratch: scratch{m.stamps[:0], m.repeated[:0], m.marks[:0], m.known[:0], m.reported[:0], m.released[:0], m.units[:0], m.paths[:0], m.names}}
	return s
}

// Map converts the values of one message, which arrived at now, and writes the resulting measurements,
// events, alarms and other changes to out. s is the device's state before the message. Map does not
// modify s, and returns the new state.
func Map(now time.Time, d *Device, nodes []lwm2m.Node, s MappingState, out *MappingResult) MappingState {
	m := out.begin(now, d, s)
	for range s.Problems {
		m.marks = append(m.marks, problemEvidence{alarm: -1})
	}
	if len(nodes) > 1 {
		nodes = m.inOrder(ApplyTimestamps(now, nodes, d.DeviceTime))
		m.shared = d.Cause >= Observed && hasNeighbours(nodes)
		m.findRepeated(nodes)
		m.findStamps(nodes)
	}
	m.nodes = nodes
	for i := range nodes {
		if i == 0 || nodes[i].At != nodes[i-1].At {
			m.clearReleased()
			m.supersedeUnits(nodes[i:])
		}
		m.index = i
		if nodes[i].Path.Len() >= 3 { // shorter paths denote empty objects or instances
			m.node(&nodes[i])
		}
	}
	m.publishPosition()
	m.reportUnreadable()
	m.releaseGone()
	m.clearReleased()
	m.clearResolvedProblems()
	out.Changed = out.Changed && !m.state.equal(&s) // an alarm may have been raised and cleared again
	return m.end()
}

// node maps the single value n. It records n as a last known value, applies the built-in actions, and
// then applies the resource's mapping.
func (m *mapper) node(n *lwm2m.Node) {
	r := m.resource(n.Path)
	verdict := m.judge(n)
	when := m.chooseTime(n, verdict)
	when.Unproven = !verdict.Telling
	m.news = m.newsOf(n, verdict.Kind, r)
	m.recordLastValue(n)
	m.stated = m.resolveUnit(n)
	if r == nil {
		m.recordNoProblem(failed, n.Path)
	}
	if r == nil && !m.device.Protocols.InRegistry(n.Path, m.version(n.Path)) && !m.isJudged(n.Path) {
		m.raiseProblem(unmapped, n, when, "")
		return
	}
	m.recordNoProblem(unmapped, n.Path)
	if r == nil {
		return
	}
	to := r.Mapping
	blank := empty(n.Value)
	ignored := to != nil && to.IgnoreEmpty && blank
	if !ignored {
		m.recordNoProblem(failed, n.Path)
	}
	done := ""
	if !blank {
		done = m.builtIn(n, when)
	}
	if to == nil || ignored {
		return
	}
	emptyList := r.Multiple && n.Value.Kind() == lwm2m.KindNone // it has no value to measure or to compare
	if to.Measurement != nil && !emptyList && !m.noSignal(n) {
		m.measurement(n, when, to)
	}
	if to.Alarm != nil && !(emptyList && to.Alarm.When != nil) {
		m.alarm(n, when, to.Alarm)
	}
	if to.Event != nil && !m.news.idle {
		m.Events = append(m.Events, MappedEvent{
			Time: when, Path: n.Path, Value: n.Value, Type: expand(to.Event.Type, n.Path), Text: message(to.Event.Text, n, to.Alarm),
			Fresh: when.Stamped && n.At != 0 && !m.news.old && !m.news.repeated,
		})
	}
	for i := range to.Actions {
		if a := &to.Actions[i]; a.Decoder != "" && m.news.reaches(a.Decoder) {
			m.Jobs = append(m.Jobs, DecoderJob{Time: when, Path: n.Path, Decoder: a.Decoder, Bytes: appendBytes(nil, n.Value), Old: m.news.old})
		} else if a.Decoder == "" && a.Name != done {
			m.action(n, when, a.Name)
		}
	}
}

func (m *mapper) isJudged(p lwm2m.Path) bool {
	return m.device.Judged != nil && m.device.Protocols.Protocol(p.Object(), m.version(p)) == nil && m.device.Judged(p.Object())
}

// expand replaces the {instance} placeholder in a mapping's type or text with the object instance ID of
// p.
func expand(text string, p lwm2m.Path) string { return Expand(text, p.Instance()) }

func (m *mapper) resource(p lwm2m.Path) *Resource {
	if p != m.defined.path {
		m.defined.path, m.defined.resource = p, m.device.Protocols.Resource(p, m.version(p))
	}
	return m.defined.resource
}

// version returns the version of p's object on the device, or the zero Version if it is unknown.
func (m *mapper) version(p lwm2m.Path) (v lwm2m.Version) {
	if m.device.Version != nil {
		v = m.device.Version(p.Object())
	}
	return v
}

// empty reports whether v is an empty string, opaque value or link list, or a multiple-instance
// resource without instances.
func empty(v lwm2m.Value) bool {
	switch v.Kind() {
	case lwm2m.KindString, lwm2m.KindOpaque, lwm2m.KindCorelnk:
		return v.Text() == ""
	}
	return v.Kind() == lwm2m.KindNone
}

// recordLastValue records n in m.Values as the last known value of its resource, so that only the newest value of each
// resource remains. Values arrive sorted by timestamp, so n normally replaces an earlier value. The exception
// is an earlier value with an implausible timestamp: that value is dated to the message's arrival
// (Value.Order), and may therefore be newer than n.
func (m *mapper) recordLastValue(n *lwm2m.Node) {
	v := Value{Path: n.Path, Value: n.Value, Order: m.now}
	if at, ok := n.At.Resolve(m.now); ok {
		v.Device = at
		if m.isPlausibleTime(at) && at.Before(m.now) {
			v.Order = at
		}
	}
	if r := m.repeat(n.Path); r != nil {
		r.left--
		if r.value >= 0 {
			if !v.Order.Before(m.Values[r.value].Order) {
				m.Values[r.value] = v
			}
			return
		}
		r.value = len(m.Values)
	}
	m.Values = append(m.Values, v)
}
