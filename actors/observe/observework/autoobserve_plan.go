package observework

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/codec/query"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
)

// Wanted describes the resources that the server wants to observe on a device. It is the input of AutoPlan.
type Wanted struct {
	Marked  []devicetype.Marked
	Periods []query.Attribute // the device's default pmin and pmax
	Extra   []lwm2m.Path      // observed if capacity remains; not reported as missing otherwise
	ByHand  observe.Set       // observations that users created, except those that the device rejects
}

// AutoStep is one planned observation in the result of AutoPlan.
type AutoStep struct {
	Path       lwm2m.Path
	Attributes []query.Attribute
	NotBefore  time.Time // the end of the retry delay after a failure; zero if there is no delay
	// Covered is true if an observation that a user created already delivers these values, so the
	// server does not create this one.
	Covered bool
	// NoRoom is true if the observation exceeds the limit of the device or of the server, so the server
	// does not create it.
	NoRoom bool
	// Probe is true if the server requests the observation despite NoRoom, to test whether the device's
	// limit still applies.
	Probe bool
	// OnChangeOnly is true for the observation of a unit, which should send no periodic notifications.
	OnChangeOnly bool

	resources int // the number of marked resources covered, each multiplied by its weight
}

// AutoPlan returns the observations to create on a device, so that each resource marked for automatic observation
// is covered by exactly one AutoStep. The steps are sorted by path, and followed by those for w.Extra. However, a
// resource that holds a unit comes before the other resources of its instance, so that the unit is known when
// their first values arrive.
//
// By default, several resources share one observation of their instance, and several instances share one
// observation of their object. If any resource has notification attributes, each resource of its object is
// observed separately, because thresholds apply only to a single resource. The same applies to an object
// with Marked.ValuesAlone. AutoPlan departs from these defaults if
// the failures recorded in h require it. The resources of an object that carries a meter payload never share
// an observation.
func AutoPlan(w *Wanted, h *AutoHistory) (steps []AutoStep) {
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
		if !slices.ContainsFunc(steps, func(s AutoStep) bool { return s.Path == path }) {
			steps = append(steps, p.step(path, nil, 0))
		}
	}
	p.markExcessSteps(steps)
	return steps
}

type planner struct {
	*Wanted
	history *AutoHistory
	refused map[lwm2m.Path]*Refusal // the unresolved failures of observations in history, by path
	// noInstances contains the objects for which the device rejected the observation of an instance
	// with 4.05 (Method Not Allowed). The server does not try to observe their other instances.
	noInstances map[uint16]bool
}

func newPlanner(w *Wanted, h *AutoHistory) planner {
	p := planner{Wanted: w, history: h}
	if h.IsEmpty() {
		return p
	}
	p.refused = map[lwm2m.Path]*Refusal{}
	p.noInstances = map[uint16]bool{}
	for i := range h.Refusals {
		if r := &h.Refusals[i]; r.Kind == AutoObservation && !r.Resolved {
			p.refused[r.Path] = r
			if r.Path.IsInstance() && r.Code == coap.MethodNotAllowed && r.Reason == Rejected {
				p.noInstances[r.Path.Object()] = true
			}
		}
	}
	return p
}

// layout describes at which level the marked resources of one object are observed: the object, its
// instances or the individual resources.
type layout struct {
	*devicetype.Marked
	whole  bool   // one observation covers the whole object
	shared []bool // otherwise, for each instance: observe the instance instead of its resources
}

func (l *layout) path() lwm2m.Path          { return lwm2m.NewPath(l.Object) }
func (l *layout) instance(i int) lwm2m.Path { return lwm2m.NewPath(l.Object, l.Instances[i]) }

// choose returns the preferred layout for an object, assuming that the device has enough capacity for
// the observations.
func (p planner) choose(m *devicetype.Marked) layout {
	l := layout{Marked: m, shared: make([]bool, len(m.Instances))}
	plain := !m.ValuesAlone && !slices.ContainsFunc(m.Resources, func(r devicetype.MarkedResource) bool { return len(r.Attributes) > 0 || r.Alone })
	l.whole = plain && len(m.Instances) > 1 && p.canShare(l.path())
	for i := 0; i < len(l.shared) && !l.whole; i++ {
		l.shared[i] = (plain && len(m.Resources) > 1 || p.needsInstance(m, l.instance(i))) && p.canShare(l.instance(i))
	}
	return l
}

// canShare reports whether the plan may use a single observation for the object or instance at path.
// That is not the case for meter objects, or if the device persistently rejects such an observation.
func (p planner) canShare(path lwm2m.Path) bool {
	if isOfMeter(path) || path.IsInstance() && p.noInstances[path.Object()] {
		return false
	}
	r := p.refused[path]
	return r == nil || !r.isPersistent() || r.Reason == Full || r.Reason == Silent
}

// isOfMeter reports whether path belongs to an OMA meter object that carries a payload. A meter regards
// its payload as delivered only if the server requests exactly that resource.
func isOfMeter(path lwm2m.Path) bool {
	_, ok := omameter.Latest(path.Object())
	return ok
}

// needsInstance reports whether the whole instance should be observed because the device rejects the
// observation of one of its resources. It returns false if another resource would lose its attributes
// as a result.
func (p planner) needsInstance(m *devicetype.Marked, instance lwm2m.Path) (needs bool) {
	for _, resource := range m.Resources {
		r := p.refused[instance.Child(resource.ID)]
		switch {
		case r == nil && len(resource.Attributes) > 0:
			return false
		case r != nil && !resource.Unit && r.Reason == Rejected && r.Code != coap.NotAcceptable:
			needs = true
		case r != nil && resource.Unit && m.ValuesAlone && !r.willRetrySoon() && r.Reason != Full && r.Code != coap.NotFound:
			needs = true // the values would lack their unit
		}
	}
	return needs
}

// limit returns how many automatic observations may be created on the device. That is the lower of the
// device's and the server's limit, minus the observations that users have created.
func (p planner) limit() int {
	limit := observe.MaxObservations
	if room := p.history.limitRefusal(); room != nil {
		limit = min(limit, room.Held)
	}
	return limit - len(p.ByHand)
}

// takesRoom reports whether a planned observation of path will count against the device's limit. It
// does not if a user's observation covers the path, or if the device rejects it for a reason other than
// capacity.
func (p planner) takesRoom(path lwm2m.Path) bool {
	r := p.refused[path]
	return !p.covered(path) && (r == nil || r.Reason == Full)
}

func (p planner) covered(path lwm2m.Path) bool {
	contains := func(q lwm2m.Path) bool { return q == path || q.Contains(path) && !isOfMeter(path) }
	return slices.ContainsFunc(p.ByHand, func(o observe.Observation) bool { return slices.ContainsFunc(o.Paths, contains) })
}

// count returns the number of observations that instance i of the layout needs, and how many of them
// would be saved by observing the instance as a whole.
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

// countObject returns the sums of the results of count over all instances of the object.
func (p planner) countObject(l *layout) (taken, saved int) {
	if l.whole {
		return p.one(l.path()), 0
	}
	for i := range l.Instances {
		t, s := p.count(l, i)
		taken += t
		saved += s
	}
	return taken, saved
}

func (p planner) one(path lwm2m.Path) int {
	if p.takesRoom(path) {
		return 1
	}
	return 0
}

// merge reduces the number of planned observations until they fit the device's limit, by observing whole
// instances instead of single resources. It observes whole objects only if that is not enough. Objects
// without threshold attributes are merged first, because a shared observation loses thresholds. Among equals,
// the highest paths are merged first, because the device has already accepted the observations of the lowest
// paths.
func (p planner) merge(objects []layout) {
	excess := -p.limit()
	savable := 0
	var order []*layout
	for i := range slices.Backward(objects) {
		taken, saved := p.countObject(&objects[i])
		excess += taken
		savable += saved
		order = append(order, &objects[i])
	}
	if excess <= 0 {
		return
	}
	slices.SortStableFunc(order, func(a, b *layout) int { return cmp.Compare(thresholds(a.Resources), thresholds(b.Resources)) })
	for _, l := range order {
		if taken, saved := p.countObject(l); excess > savable && taken-saved > 1 && p.canShare(l.path()) {
			l.whole = true
			excess -= (taken - 1)
			savable -= saved
		}
	}
	for _, l := range order {
		for i := len(l.shared) - 1; i >= 0 && excess > 0 && !l.whole; i-- {
			if _, saved := p.count(l, i); saved > 0 {
				l.shared[i] = true
				excess -= saved
			}
		}
	}
}

// maxSteps limits the planning work for a device with a very large number of instances. Once a plan has
// this many steps, each further instance becomes a single AutoStep with NoRoom set.
const maxSteps = 2 * observe.MaxObservations

// appendSteps appends one AutoStep for each observation in the layout l.
func (p planner) appendSteps(steps []AutoStep, l *layout) []AutoStep {
	common := commonAttributes(l.Resources)
	all := 0
	for _, r := range l.Resources {
		all += weight(r)
	}
	if l.whole {
		return append(steps, p.step(l.path(), common, len(l.Instances)*all))
	}
	for i, shared := range l.shared {
		if len(steps) >= maxSteps {
			steps = append(steps, AutoStep{Path: l.instance(i), NoRoom: true})
			continue
		}
		if shared {
			steps = append(steps, p.step(l.instance(i), common, all))
			continue
		}
		first := len(steps)
		for _, r := range l.Resources {
			at := len(steps)
			resources := weight(r)
			if r.ID == devicetype.SensorUnits { // the unit comes first even if it is itself marked for observation
				at = first
			}
			if r.Unit {
				resources = 0
			}
			step := p.step(l.instance(i).Child(r.ID), r.Attributes, resources)
			if r.Unit && l.ValuesAlone {
				step.OnChangeOnly = true
				step.Attributes = r.Attributes
			}
			if l.ValuesAlone {
				step.NotBefore = timing.Max(step.NotBefore, p.unitExpectedAt(l.instance(i)))
			}
			steps = slices.Insert(steps, at, step)
		}
	}
	return steps
}

// unitExpectedAt returns when the server will ask for the unit of an instance again after a passing failure, or else the
// zero time. The observations of the values wait until then, so that the first value has its unit.
func (p planner) unitExpectedAt(instance lwm2m.Path) time.Time {
	r := p.refused[instance.Child(devicetype.SensorUnits)]
	if r == nil || !r.willRetrySoon() {
		return time.Time{}
	}
	return r.Next
}

// weight returns the priority of a resource when the device lacks capacity for all observations. One resource
// whose values are stored has a higher weight than all resources together that are observed only for alarm
// rules.
func weight(r devicetype.MarkedResource) int {
	if r.ForRule {
		return 1
	}
	return 1 << 12
}

func (p planner) step(path lwm2m.Path, attributes []query.Attribute, resources int) AutoStep {
	return AutoStep{
		Path: path, Attributes: Combine(p.Periods, attributes), resources: resources,
		Covered: p.covered(path), NotBefore: p.history.NotBefore(AutoKey{Path: path}),
	}
}

// markExcessSteps sets NoRoom on the planned observations that exceed the device's or the server's limit. It keeps those
// that cover the most resources and, among equals, those with the fewest failed attempts. The first
// observation beyond the device's limit is marked as the probe, which tests whether that limit still applies
// (see AutoStep.Probe).
func (p planner) markExcessSteps(steps []AutoStep) {
	tries := func(s *AutoStep) int {
		if r := p.refused[s.Path]; r != nil {
			return r.Tries
		}
		return 0
	}
	var order []*AutoStep
	for i := range steps {
		if !steps[i].Covered && !steps[i].NoRoom {
			order = append(order, &steps[i])
		}
	}
	slices.SortStableFunc(order, func(a, b *AutoStep) int {
		return cmp.Or(cmp.Compare(b.resources, a.resources), cmp.Compare(tries(a), tries(b)))
	})
	room := p.history.limitRefusal()
	places := p.limit()
	probed := false
	for i, s := range order {
		switch {
		case i >= observe.MaxObservations-len(p.ByHand):
			s.NoRoom = true
		case !p.takesRoom(s.Path):
		case places > 0:
			places--
			if room != nil && tries(s) > 0 && tries(s) <= quickTries {
				s.NotBefore = time.Time{} // it failed for lack of capacity, which is available at this point
			}
		default:
			s.NoRoom = true
			s.Probe = room != nil && !probed && s.resources > 0
			if s.Probe {
				probed = true
				s.NotBefore = room.Next
			}
		}
	}
}
