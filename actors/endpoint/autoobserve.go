package endpoint

import (
	"slices"
	"strconv"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/format"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/codec/query"
	"dormouse/internal/domain/gateway"
)

// The endpoint keeps its observations and attributes in step with the plan of package
// autoobserve. It only edits the registration here. Whatever is Pending afterwards, restore.go
// asks of the device. An observation of the plan is Auto, and ends when the plan drops it.

// replan brings the observations, the attributes and the alarms about them up to date.
func (e *Endpoint) replan(now time.Time, fx *Effects) {
	w, steps := e.observer().followPlan(now, fx)
	r := e.reg()
	if w == nil || e.observer().dueObservation(now) >= 0 || e.observer().dueAttributes(now) >= 0 {
		return // alarms wait for the device's answers
	}
	if r.history().Conclude(e.held()) {
		e.saveRegistration = true
		e.replan(now, fx)
		return
	}
	e.observer().alarmForPlan(now, w, steps, fx)
}

// followPlan is replan without the alarms. It returns nil where there is nothing to plan.
func (e observeWork) followPlan(now time.Time, fx *Effects) (*autoobserve.Wanted, []autoobserve.Step) {
	r := e.reg()
	if e.shard.Env.level() < format.Second || !r.Registered {
		return nil, nil
	}
	marked := markedResources(e.Endpoint, fx)
	var extra []lwm2m.Path
	if j := e.firmware().job(); j != nil && j.Observes() {
		extra = j.Observed()
	}
	if e.isGateway() && e.lists(gateway.Object) {
		extra = append(extra, gateway.Path)
	}
	if len(marked)+len(extra)+len(r.Observations)+len(r.Attributes) == 0 && r.history() == nil {
		return nil, nil
	}
	said, err := e.provisioned()
	if err != nil {
		said = nil
	}
	r.history().Tidy(now, r.Observations)
	w := r.wanted(marked, said)
	w.Extra = extra
	steps := autoobserve.Plan(w, r.history())
	e.followObservations(now, steps, fx)
	e.followAttributes(now, steps, fx)
	return w, steps
}

// wanted is the input of the plan. said is what the device's operator has entered, nil for nothing.
func (r *Registration) wanted(marked []protocol.Marked, said *Provision) *autoobserve.Wanted {
	w := &autoobserve.Wanted{Marked: marked}
	for i := range r.Observations {
		if o := &r.Observations[i]; !o.Auto && r.history().Refused(autoobserve.KeyOf(o)) == nil {
			w.ByHand = append(w.ByHand, *o)
		}
	}
	if said == nil {
		return w
	}
	seconds := func(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) }
	least, most := said.Device.MinPeriod, said.Device.MaxPeriod
	if least.Given && least.Value > 0 {
		w.Periods = append(w.Periods, query.Attribute{Name: "pmin", Value: seconds(least.Value)})
	}
	if most.Given && most.Value > 0 && most.Value >= least.Value {
		w.Periods = append(w.Periods, query.Attribute{Name: "pmax", Value: seconds(most.Value)})
	}
	return w
}

// LacksPlanned reports that the plan for some marks has an observation that is neither made nor pending.
func (r *Registration) LacksPlanned(marked []protocol.Marked) bool {
	return slices.ContainsFunc(autoobserve.Plan(r.wanted(marked, nil), r.history()), func(s autoobserve.Step) bool {
		return !s.Covered && !s.NoRoom && r.Observations.ByPaths([]lwm2m.Path{s.Path}, false) < 0
	})
}

// followProtocols looks at the protocols at the device's first check-in after they changed.
// heard is its last contact before the present event.
func (e observeWork) followProtocols(now, heard time.Time, fx *Effects) {
	changed := e.shard.Env.ProtocolsChanged
	if changed != nil && e.at.Registered && e.at.LastContact.After(heard) && heard.Before(changed(now)) {
		if !e.templateFollowsProtocols(fx) { // a node that starts takes all protocols for changed
			e.replan(now, fx)
		}
		e.settleAlarms(now, nil, fx)
	}
}

// followObservations adds the observations that the plan has, and ends those that it has not.
func (e observeWork) followObservations(now time.Time, steps []autoobserve.Step, fx *Effects) {
	r := e.reg()
	planned := map[lwm2m.Path]*autoobserve.Step{}
	for i := range steps {
		if s := &steps[i]; !s.Covered && (!s.NoRoom || s.Probe) {
			planned[s.Path] = s
		}
	}
	isLeftOver := func(o *observe.Observation) bool { return o.Auto && planned[o.Paths[0]] == nil }
	for i := range steps {
		s := &steps[i]
		at := r.Observations.ByPaths([]lwm2m.Path{s.Path}, false)
		if s.Probe && at >= 0 && r.Observations[at].Auto && !r.Observations[at].Pending { // it gives its room to another
			e.endAutoObservation(at)
			at = -1
		}
		if at < 0 && planned[s.Path] != nil {
			e.addAutoObservation(s.Path)
		}
	}
	var coming []lwm2m.Path
	for i := range r.Observations {
		o := &r.Observations[i]
		if !o.Pending || isLeftOver(o) {
			continue
		}
		switch s := planned[o.Paths[0]]; {
		case !o.Auto:
			e.pauseObservation(now, i, r.history().NotBefore(autoobserve.KeyOf(o)), fx)
		case s.Probe && r.history().HasRoom(e.held()): // it would show nothing
			e.pauseObservation(now, i, nextRegister, fx)
		default:
			e.pauseObservation(now, i, s.NotBefore, fx)
		}
		if !e.markOf(i).At.After(now) || r.history().IsBusy(autoobserve.KeyOf(o)) {
			coming = append(coming, o.Paths...)
		}
	}
	// An old observation goes on until the one that replaces it is made, unless that needs its room.
	for i := len(r.Observations) - 1; i >= 0; i-- {
		o := &r.Observations[i]
		if !isLeftOver(o) {
			continue
		}
		replaces := func(p lwm2m.Path) bool { return p.Contains(o.Paths[0]) || o.Paths[0].Contains(p) }
		switch {
		case len(steps) == 0 && slices.Contains(firmware.Observed(), o.Paths[0]):
			e.dropObservation(i) // nothing needs the room, and the device is about to reboot
		case o.Pending, !slices.ContainsFunc(coming, replaces), !r.history().HasRoom(e.held()), len(r.Observations) > observe.MaxObservations:
			e.endAutoObservation(i)
		}
	}
}

// held is how many observations the device has.
func (e *Endpoint) held() (n int) {
	for i := range e.reg().Observations {
		if !e.reg().Observations[i].Pending {
			n++
		}
	}
	return n
}

func (e observeWork) addAutoObservation(p lwm2m.Path) {
	r := e.reg()
	r.Observations = append(r.Observations, observe.Observation{
		Token: e.randomToken(), Paths: []lwm2m.Path{p}, Format: lwm2m.FormatNone, Pending: true, Auto: true,
	})
	e.mark(len(r.Observations)-1, observe.Mark{})
	e.saveRegistration = true
}

// endAutoObservation drops an observation, and has the device told. A Reset to its next
// notification would do, but until then the observation would take room.
func (e observeWork) endAutoObservation(i int) {
	if o := &e.reg().Observations[i]; !o.Pending && e.hasPath(o.Paths[0]) {
		e.cancelLater(*o)
		e.renewNested(o.Paths[0])
	}
	e.dropObservation(i)
}

// renewNested has the observations above and below a path made again after its cancellation. Wakaama
// takes such paths for one, and so ends the wrong observation.
func (e observeWork) renewNested(p lwm2m.Path) {
	for i := range e.reg().Observations {
		o := &e.reg().Observations[i]
		if q := o.Paths[0]; e.hasCancels() && !o.Pending && !o.Composite && q != p && (p.Contains(q) || q.Contains(p)) {
			e.cancelLater(*o) // others would hold it twice
			o.Pending = true
			e.mark(i, observe.Mark{})
		}
	}
}

// hasPath reports whether the device lists the object or instance of a path. It ends the
// observations and attributes of one that it has deleted.
func (e observeWork) hasPath(p lwm2m.Path) bool {
	return p.Len() == 1 && e.lists(p.Object()) || p.Len() > 1 && listed(&e.reg().Objects, p.Prefix(2))
}

// endUnlisted forgets the observations and attributes of the instances that a new list lacks.
// The device has ended them, also if it makes such an instance again. A composite goes on.
func (e observeWork) endUnlisted(list *link.ObjectList) {
	r := e.reg()
	gone := func(p lwm2m.Path) bool { return p.Len() > 1 && e.hasPath(p) && !listed(list, p.Prefix(2)) }
	for i := len(r.Observations) - 1; i >= 0; i-- {
		if o := &r.Observations[i]; !o.Composite && gone(o.Paths[0]) {
			e.dropObservation(i)
		}
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, func(a Attributes) bool { return gone(a.Path) })
}
