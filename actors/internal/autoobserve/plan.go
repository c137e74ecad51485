package autoobserve

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/codec/query"
	"dormouse/internal/omameter"
)

// Wanted is what the server wants observed on a device.
type Wanted struct {
	Marked  []protocol.Marked
	Periods []query.Attribute // the device's default pmin and pmax
	Extra   []lwm2m.Path      // observed if room is left, and not missed otherwise
	ByHand  observe.Set       // observations that people made, unless the device refuses them
}

// Step is one observation of a plan.
type Step struct {
	Path       lwm2m.Path
	Attributes []query.Attribute
	NotBefore  time.Time // the end of the pause after a refusal, zero for none
	// Covered: an observation that a person made has its values, so none is made.
	Covered bool
	// NoRoom: the device or the server has no room for it, so none is made.
	NoRoom bool
	// Probe: it has no room, and is asked for all the same. That shows whether the limit holds.
	Probe bool

	resources int // how many marked resources it has
}

// Plan returns the observations for a device, in the order of their paths and then the extra
// ones. A unit comes before the values of its instance, so that the first ones have it.
// Each marked resource is in exactly one of them.
//
// Several resources share the observation of their instance, and several instances that of their
// object. If a resource has attributes, each resource of its object is observed alone, because
// thresholds hold only for a resource. The History overrides both. The resources of an object
// with a meter's payload never share one.
func Plan(w *Wanted, h *History) (steps []Step) {
	p := newPlanner(w, h)
	objects := make([]layout, len(w.Marked))
	for i := range w.Marked {
		objects[i] = p.choose(&w.Marked[i])
	}
	p.merge(objects)
	for i := range objects {
		steps = p.appendSteps(steps, &objects[i])
	}
	for _, path := range w.Extra {
		if !slices.ContainsFunc(steps, func(s Step) bool { return s.Path == path }) {
			steps = append(steps, p.step(path, nil, 0))
		}
	}
	p.cut(steps)
	return steps
}

type planner struct {
	*Wanted
	history *History
	refused map[lwm2m.Path]*Refusal // the observations of history that are not resolved
	// noInstances are the objects for which the device has answered that it does not allow the
	// observation of an instance. It is not asked for the other instances.
	noInstances map[uint16]bool
}

func newPlanner(w *Wanted, h *History) planner {
	p := planner{Wanted: w, history: h}
	if h.IsEmpty() {
		return p
	}
	p.refused, p.noInstances = map[lwm2m.Path]*Refusal{}, map[uint16]bool{}
	for i := range h.Refusals {
		if r := &h.Refusals[i]; r.Kind == Observation && !r.Resolved {
			p.refused[r.Path] = r
			if r.Path.IsInstance() && r.Code == coap.MethodNotAllowed && r.Reason == Rejected {
				p.noInstances[r.Path.Object()] = true
			}
		}
	}
	return p
}

// layout says at which paths an object is observed.
type layout struct {
	*protocol.Marked
	whole  bool   // the object
	shared []bool // otherwise for each instance: the instance, and not its resources
}

func (l *layout) path() lwm2m.Path          { return lwm2m.NewPath(l.Object) }
func (l *layout) instance(i int) lwm2m.Path { return lwm2m.NewPath(l.Object, l.Instances[i]) }

// choose returns the layout for a device that has room for it.
func (p planner) choose(m *protocol.Marked) layout {
	l := layout{Marked: m, shared: make([]bool, len(m.Instances))}
	plain := !slices.ContainsFunc(m.Resources, func(r protocol.MarkedResource) bool { return len(r.Attributes) > 0 || r.Alone })
	l.whole = plain && len(m.Instances) > 1 && p.canShare(l.path())
	for i := 0; i < len(l.shared) && !l.whole; i++ {
		l.shared[i] = (plain && len(m.Resources) > 1 || p.needsInstance(m, l.instance(i))) && p.canShare(l.instance(i))
	}
	return l
}

// canShare reports whether the device may observe an object or instance.
func (p planner) canShare(path lwm2m.Path) bool {
	if isOfMeter(path) || path.IsInstance() && p.noInstances[path.Object()] {
		return false
	}
	r := p.refused[path]
	return r == nil || !r.lasting() || r.Reason == Full || r.Reason == Silent
}

// isOfMeter reports a path in an object with a meter's payload. A meter counts the payload as
// delivered only if the server asks for that very resource.
func isOfMeter(path lwm2m.Path) bool {
	_, ok := omameter.Latest(path.Object())
	return ok
}

// needsInstance reports that the device does not observe a resource alone, and that observing
// its instance would cost no other resource its attributes.
func (p planner) needsInstance(m *protocol.Marked, instance lwm2m.Path) (needs bool) {
	for _, resource := range m.Resources {
		r := p.refused[instance.Child(resource.ID)]
		switch {
		case r == nil && len(resource.Attributes) > 0:
			return false
		case r != nil && !resource.Unit && r.Reason == Rejected && r.Code != coap.NotAcceptable:
			needs = true
		}
	}
	return needs
}

// limit is how many observations the plan may have on the device.
func (p planner) limit() int {
	limit := observe.MaxObservations
	if room := p.history.room(); room != nil {
		limit = min(limit, room.Held)
	}
	return limit - len(p.ByHand)
}

// takesRoom reports whether the device will hold an observation of a path in the plan.
func (p planner) takesRoom(path lwm2m.Path) bool {
	r := p.refused[path]
	return !p.covered(path) && (r == nil || r.Reason == Full)
}

func (p planner) covered(path lwm2m.Path) bool {
	contains := func(q lwm2m.Path) bool { return q == path || q.Contains(path) && !isOfMeter(path) }
	return slices.ContainsFunc(p.ByHand, func(o observe.Observation) bool { return slices.ContainsFunc(o.Paths, contains) })
}

// count returns how many observations an instance takes, and how many of them sharing would save.
func (p planner) count(l *layout, i int) (taken, saved int) {
	if l.shared[i] {
		return p.one(l.instance(i)), 0
	}
	for _, r := range l.Resources {
		taken += p.one(l.instance(i).Child(r.ID))
	}
	if taken > 1 && p.canShare(l.instance(i)) {
		saved = taken - 1
	}
	return taken, saved
}

// countObject is count for all instances.
func (p planner) countObject(l *layout) (taken, saved int) {
	if l.whole {
		return p.one(l.path()), 0
	}
	for i := range l.Instances {
		t, s := p.count(l, i)
		taken, saved = taken+t, saved+s
	}
	return taken, saved
}

func (p planner) one(path lwm2m.Path) int {
	if p.takesRoom(path) {
		return 1
	}
	return 0
}

// merge shares no more than it takes to fit the limit. It shares whole objects only if sharing
// instances is not enough. Objects without thresholds go first, because they lose less. Then the
// last paths go first, because the device has accepted the first ones already.
func (p planner) merge(objects []layout) {
	excess, savable := -p.limit(), 0
	var order []*layout
	for i := range slices.Backward(objects) {
		taken, saved := p.countObject(&objects[i])
		excess, savable, order = excess+taken, savable+saved, append(order, &objects[i])
	}
	if excess <= 0 {
		return
	}
	slices.SortStableFunc(order, func(a, b *layout) int { return cmp.Compare(thresholds(a.Resources), thresholds(b.Resources)) })
	for _, l := range order {
		if taken, saved := p.countObject(l); excess > savable && taken-saved > 1 && p.canShare(l.path()) {
			l.whole, excess, savable = true, excess-(taken-1), savable-saved
		}
	}
	for _, l := range order {
		for i := len(l.shared) - 1; i >= 0 && excess > 0 && !l.whole; i-- {
			if _, saved := p.count(l, i); saved > 0 {
				l.shared[i], excess = true, excess-saved
			}
		}
	}
}

// maxSteps bounds the work for a device with very many instances. Each further one is a single
// step that has no room.
const maxSteps = 2 * observe.MaxObservations

func (p planner) appendSteps(steps []Step, l *layout) []Step {
	common, all := commonAttributes(l.Resources), 0
	for _, r := range l.Resources {
		all += weight(r)
	}
	if l.whole {
		return append(steps, p.step(l.path(), common, len(l.Instances)*all))
	}
	for i, shared := range l.shared {
		if len(steps) >= maxSteps {
			steps = append(steps, Step{Path: l.instance(i), NoRoom: true})
			continue
		}
		if shared {
			steps = append(steps, p.step(l.instance(i), common, all))
			continue
		}
		first := len(steps)
		for _, r := range l.Resources {
			at, resources := len(steps), weight(r)
			if r.ID == protocol.SensorUnits { // also if it is marked itself
				at = first
			}
			if r.Unit {
				resources = 0
			}
			steps = slices.Insert(steps, at, p.step(l.instance(i).Child(r.ID), r.Attributes, resources))
		}
	}
	return steps
}

// weight is for how many resources one counts when room is short. A recorded one outweighs all that only rules want.
func weight(r protocol.MarkedResource) int {
	if r.ForRule {
		return 1
	}
	return 1 << 12
}

func (p planner) step(path lwm2m.Path, attributes []query.Attribute, resources int) Step {
	return Step{
		Path: path, Attributes: Combine(p.Periods, attributes), resources: resources,
		Covered: p.covered(path), NotBefore: p.history.NotBefore(Key{Path: path}),
	}
}

// cut marks the steps that do not fit. Those with the most resources stay, and then those that
// the device has refused least. The first one that the device has no room for is the probe.
func (p planner) cut(steps []Step) {
	tries := func(s *Step) int {
		if r := p.refused[s.Path]; r != nil {
			return r.Tries
		}
		return 0
	}
	var order []*Step
	for i := range steps {
		if !steps[i].Covered && !steps[i].NoRoom {
			order = append(order, &steps[i])
		}
	}
	slices.SortStableFunc(order, func(a, b *Step) int {
		return cmp.Or(cmp.Compare(b.resources, a.resources), cmp.Compare(tries(a), tries(b)))
	})
	room, places, probed := p.history.room(), p.limit(), false
	for i, s := range order {
		switch {
		case i >= observe.MaxObservations-len(p.ByHand):
			s.NoRoom = true
		case !p.takesRoom(s.Path):
		case places > 0:
			if places--; room != nil && tries(s) > 0 && tries(s) <= quickTries {
				s.NotBefore = time.Time{} // it was refused for lack of the room that it has now
			}
		default:
			s.NoRoom = true
			if s.Probe = room != nil && !probed && s.resources > 0; s.Probe {
				probed, s.NotBefore = true, room.Next
			}
		}
	}
}
