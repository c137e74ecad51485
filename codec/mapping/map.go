package mapping

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/codec/rule"
	"dormouse/codec/series"
)

// mapper is one call of Map.
type mapper struct {
	*Result
	scratch
	device *Device
	now    time.Time
	nodes  []lwm2m.Node
	state  State

	kinds       map[measurementKind]int // the newest measurement of each, where there are many
	summary     int                     // place in Alarms of the one that sums up, -1 for none
	place       position
	budgets     [2]rule.Budget // see budget
	shared      bool           // the message is a notification of several paths
	unitsListed bool           // units is filled

	index int  // in nodes of the value that is being mapped
	news  news // of that value

	owners   *Owners
	listed   bool                   // known and reported are filled
	existing map[series.Series]bool // the device's series, without units; nil: not read
}

// scratch is the memory that a mapper leaves to the next one.
type scratch struct {
	stamps          []stamp  // of object instances that say a time
	repeated        []repeat // resources with several values, ascending
	marks           []mark   // as state.Problems
	known, reported []source // with a last value, and in the message; ascending
	released        []released
	units           []int // places in nodes of resource 5701, by path and time
	paths           []lwm2m.Path
	names           map[seriesKey]series.Series
}

// begin empties the result, and returns its mapper.
func (r *Result) begin(now time.Time, d *Device, s State) *mapper {
	r.reset()
	m := &r.mapper
	*m = mapper{Result: r, scratch: m.scratch, device: d, now: now, state: s, summary: -1, owners: d.Owners}
	return m
}

// end returns the new state. The mapper holds nothing of the device afterwards.
func (m *mapper) end() State {
	s := m.state
	clear(m.names)
	*m = mapper{scratch: scratch{m.stamps[:0], m.repeated[:0], m.marks[:0], m.known[:0], m.reported[:0], m.released[:0], m.units[:0], m.paths[:0], m.names}}
	return s
}

// Map makes a Result of the values of one message, which arrived at now. The state is
// that of the device before; it is not changed, and the one behind is returned.
func Map(now time.Time, d *Device, nodes []lwm2m.Node, s State, out *Result) State {
	m := out.begin(now, d, s)
	for range s.Problems {
		m.marks = append(m.marks, mark{alarm: -1})
	}
	if len(nodes) > 1 {
		nodes = m.inOrder(ApplyTimestamps(now, nodes, d.DeviceTime))
		m.shared = d.Cause >= Observed && hasNeighbours(nodes)
		m.findRepeated(nodes)
		m.findStamps(nodes)
	}
	m.nodes = nodes
	for i := range nodes {
		if i > 0 && nodes[i].At != nodes[i-1].At {
			m.clearReleased()
		}
		if m.index = i; nodes[i].Path.Len() >= 3 { // above stand empty containers
			m.node(&nodes[i])
		}
	}
	m.locate()
	m.reportUnreadable()
	m.releaseGone()
	m.clearReleased()
	m.settle()
	out.Changed = out.Changed && !m.state.equal(&s) // an alarm may have come and gone
	return m.end()
}

// node maps one value.
func (m *mapper) node(n *lwm2m.Node) {
	when, r, verdict := m.when(n), m.resource(n.Path), m.judge(n)
	when.Unproven, m.news = !verdict.Telling, m.newsOf(n, verdict.Kind, r)
	if m.keep(n); r == nil {
		m.fine(failed, n.Path)
	}
	if r == nil && !m.device.Protocols.InRegistry(n.Path, m.version(n.Path)) && !m.isJudged(n.Path) {
		m.problem(unmapped, n, when, "")
		return
	}
	if m.fine(unmapped, n.Path); r == nil {
		return
	}
	to, blank := r.Mapping, empty(n.Value)
	ignored := to != nil && to.IgnoreEmpty && blank
	if !ignored {
		m.fine(failed, n.Path)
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
		m.Events = append(m.Events, Event{
			Time: when, Path: n.Path, Value: n.Value, Type: expand(to.Event.Type, n.Path), Text: message(to.Event.Text, n, to.Alarm),
			Fresh: when.Stamped && n.At != 0 && !m.news.old && !m.news.repeated,
		})
	}
	for i := range to.Actions {
		if a := &to.Actions[i]; a.Decoder != "" && m.news.reaches(a.Decoder) {
			m.Jobs = append(m.Jobs, Job{when, n.Path, a.Decoder, appendBytes(nil, n.Value), m.news.old})
		} else if a.Decoder == "" && a.Name != done {
			m.action(n, when, a.Name)
		}
	}
}

func (m *mapper) isJudged(p lwm2m.Path) bool {
	return m.device.Judged != nil && m.device.Protocols.Protocol(p.Object(), m.version(p)) == nil && m.device.Judged(p.Object())
}

// expand returns a type or text of a mapping for the value at p.
func expand(text string, p lwm2m.Path) string { return protocol.Expand(text, p.Instance()) }

func (m *mapper) resource(p lwm2m.Path) *protocol.Resource {
	return m.device.Protocols.Resource(p, m.version(p))
}

// version is that of p's object on the device, zero if it is not known.
func (m *mapper) version(p lwm2m.Path) (v lwm2m.Version) {
	if m.device.Version != nil {
		v = m.device.Version(p.Object())
	}
	return v
}

// empty reports a text without characters, and a resource without instances.
func empty(v lwm2m.Value) bool {
	switch v.Kind() {
	case lwm2m.KindString, lwm2m.KindOpaque, lwm2m.KindCorelnk:
		return v.Text() == ""
	}
	return v.Kind() == lwm2m.KindNone
}

// keep notes the newest value of each resource. Values come in their order: a later one
// of the same resource is newer, unless both count as now.
func (m *mapper) keep(n *lwm2m.Node) {
	v := Value{Path: n.Path, Value: n.Value, Order: m.now}
	if at, ok := n.At.Resolve(m.now); ok {
		v.Device = at
		if m.sane(at) && at.Before(m.now) {
			v.Order = at
		}
	}
	if r := m.repeat(n.Path); r != nil {
		if r.left--; r.value >= 0 {
			if !v.Order.Before(m.Values[r.value].Order) {
				m.Values[r.value] = v
			}
			return
		}
		r.value = len(m.Values)
	}
	m.Values = append(m.Values, v)
}
