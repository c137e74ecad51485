package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// The attributes of a path are those of the plan, with what people have set laid over them.
// Attributes.Text is the request that sets them. It names the ones to remove until the device
// has done so.

// setByHand returns what people have set on the path.
func (a *Attributes) setByHand() []query.Attribute {
	if a.Auto || a.byHand != "" {
		return attributes(a.byHand)
	}
	return attributes(a.Text)
}

// set replaces the request, and what people have set.
func (a *Attributes) set(request, byHand []query.Attribute) {
	a.Text, a.Auto, a.byHand = attributesText(request), len(byHand) == 0, attributesText(byHand)
	if autoobserve.Same(request, byHand) {
		a.byHand = ""
	}
}

// Values is Text without the attributes that are to be removed.
func (a *Attributes) Values() string { return attributesText(autoobserve.Values(attributes(a.Text))) }

func (a *Attributes) removals() []query.Attribute {
	all := attributes(a.Text)
	return autoobserve.Except(all, autoobserve.Values(all))
}

// isEmpty reports that the entry sets nothing, removes nothing and keeps the plan from nothing.
func (a Attributes) isEmpty() bool { return a.Text == "" && a.byHand == "" }

func (r *Registration) attributesOf(p lwm2m.Path) int {
	return slices.IndexFunc(r.Attributes, func(a Attributes) bool { return a.Path == p })
}

// setByHand returns what people have set on a path.
func (r *Registration) setByHand(p lwm2m.Path) []query.Attribute {
	if i := r.attributesOf(p); i >= 0 {
		return r.Attributes[i].setByHand()
	}
	return nil
}

// attributed notes what a command has written to a path. It returns false if there is no room to
// remember that.
func (e *Endpoint) attributed(p lwm2m.Path, write []query.Attribute) bool {
	r := e.reg()
	i := r.attributesOf(p)
	if i < 0 {
		if len(r.Attributes) >= observe.MaxObservations {
			return false
		}
		i, r.Attributes = len(r.Attributes), append(r.Attributes, Attributes{Path: p, Auto: true})
	}
	a := &r.Attributes[i]
	held := attributes(a.Text)
	merged := query.MergeAttributes(held, write)
	if r.history().Refused(autoobserve.AttributesKey(p, held)) != nil && !autoobserve.Same(merged, write) {
		a.Pending = true // the device has only what was written now
	}
	if e.keepsRefusals() {
		a.set(merged, autoobserve.SetByHand(a.setByHand(), write, held))
	} else { // the registration cannot say which are whose
		a.set(autoobserve.Values(merged), autoobserve.Values(merged))
	}
	r.Attributes, e.saveRegistration = slices.DeleteFunc(r.Attributes, Attributes.isEmpty), true
	r.history().Accepted(time.Time{}, autoobserve.AttributesKey(p, write), 0)
	return true
}

// followAttributes has the attributes of each path written where they differ from what is wanted.
func (e *Endpoint) followAttributes(now time.Time, steps []autoobserve.Step, fx *Effects) {
	r := e.reg()
	planned := map[lwm2m.Path][]query.Attribute{}
	for i := range steps {
		s := &steps[i]
		observed := func(o observe.Observation) bool { return slices.Contains(o.Paths, s.Path) }
		if s.NoRoom || s.Covered && !slices.ContainsFunc(r.Observations, observed) {
			continue
		}
		planned[s.Path] = s.Attributes
		if len(s.Attributes) > 0 && r.attributesOf(s.Path) < 0 && len(r.Attributes) < observe.MaxObservations {
			r.Attributes = append(r.Attributes, Attributes{Path: s.Path, Auto: true})
		}
	}
	for i := range r.Attributes {
		a := &r.Attributes[i]
		before := *a
		switch want, isPlanned := planned[a.Path]; {
		case !a.Auto && !e.keepsRefusals():
		case !isPlanned && a.Auto && !e.hasPath(a.Path):
			a.Text = ""
		case isPlanned || !e.isAutoObserved(a.Path): // one that goes on for a while keeps its attributes
			e.wantAttributes(now, a, want, fx)
		}
		e.saveRegistration = e.saveRegistration || *a != before
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, Attributes.isEmpty)
}

func (e *Endpoint) isAutoObserved(p lwm2m.Path) bool {
	i := e.reg().Observations.ByPaths([]lwm2m.Path{p}, false)
	return i >= 0 && e.reg().Observations[i].Auto && !e.reg().Observations[i].Pending
}

// wantAttributes makes an entry Pending if the device needs a request, and has no pause for it.
func (e *Endpoint) wantAttributes(now time.Time, a *Attributes, planned []query.Attribute, fx *Effects) {
	history, byHand, held := e.reg().history(), a.setByHand(), attributes(a.Text)
	want := history.Offer(a.Path, autoobserve.Combine(planned, byHand))
	if write := history.Replace(a.Path, held, want); !autoobserve.Same(write, held) {
		a.onDevice = !a.Pending && len(held) > 0 && history.Refused(autoobserve.AttributesKey(a.Path, held)) == nil
		a.set(write, byHand)
		a.Pending = true
	}
	if refusal := history.Refused(autoobserve.AttributesKey(a.Path, want)); refusal != nil {
		next := history.NotBefore(refusal.Key)
		if a.Pending = !next.After(now); !a.Pending {
			e.armFor(now, next, fx)
		}
	}
	a.Pending = a.Pending && a.Text != ""
}

// dueAttributes returns the entry to write now, -1 for none. Removals go first, because a device
// has room for the attributes of few paths.
func (e *Endpoint) dueAttributes(now time.Time) (due int) {
	due = -1
	for i := range e.reg().Attributes {
		if a := &e.reg().Attributes[i]; e.waitsToBeWritten(a) && now.UnixNano() >= e.attributesAt {
			if len(a.removals()) > 0 {
				return i
			}
			if due < 0 {
				due = i
			}
		}
	}
	return due
}

// waitsToBeWritten is false for the attributes of an observation that has a pause.
func (e *Endpoint) waitsToBeWritten(a *Attributes) bool {
	if !a.Pending || !a.Auto {
		return a.Pending
	}
	i := e.reg().Observations.ByPaths([]lwm2m.Path{a.Path}, false)
	return i < 0 || !e.markOf(i).At.Equal(nextRegister)
}

// forgetAttributesByHand keeps only what the plan has set. A device may keep that through a
// De-register, so the server must still know what to remove.
func (e *Endpoint) forgetAttributesByHand() {
	r := e.reg()
	for i := range r.Attributes {
		a := &r.Attributes[i]
		a.set(autoobserve.Except(attributes(a.Text), a.setByHand()), nil)
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, Attributes.isEmpty)
}

// attributesTask sets the attributes of a path. Those to remove get a request of their own first,
// so that they go also if the device refuses the new ones.
//
// Anjay Lite takes a removal for a path without attributes as the largest value: after a bare pmin
// it never notifies. So if the path may have none, the server first sets pmin=0 there.
type attributesTask struct {
	outgoing
	sent     Attributes // the registration may have others when the answer comes
	prepares bool       // it sets pmin=0
}

func (e *Endpoint) restoreAttributes(now time.Time, i int, fx *Effects) {
	a := &e.reg().Attributes[i]
	t, write := &attributesTask{}, a.removals()
	switch {
	case len(write) == 0:
		write = attributes(a.Text)
	case !a.onDevice:
		t.prepares, write = true, []query.Attribute{{Name: "pmin", Value: "0"}}
		a.set(autoobserve.WithRemoval(attributes(a.Text), "pmin"), a.setByHand())
		e.saveRegistration = true
	}
	a.onDevice = false
	t.sent = *a
	t.request = command.AttributesRequest(e.device(now), a.Path, write)
	t.request.Token = e.newToken()
	e.ask(now, t, fx)
}

func (t *attributesTask) answered(e *Endpoint, now time.Time, r *exchange.Result, fx *Effects) {
	i := slices.Index(e.reg().Attributes, t.sent)
	if i < 0 || !e.counts(&t.outgoing, r) {
		return // they stay Pending
	}
	a, values, refusal := &e.reg().Attributes[i], attributes(t.sent.Values()), judgeRefusal(now, r)
	refusal.Key = autoobserve.AttributesKey(a.Path, values)
	e.saveRegistration = true
	accepted := r.Outcome == exchange.Answered && r.Response.Code.IsSuccess()
	switch periods := autoobserve.Periods(a.removals()); {
	case t.prepares && accepted:
		a.onDevice = true
	case !t.prepares && !accepted && len(periods) > 0 && len(periods) < len(a.removals()): // it may not know the others
		a.set(append(periods, values...), a.setByHand())
	case len(a.removals()) > 0: // whatever the answer is
		a.set(values, a.setByHand())
		a.Pending = len(values) > 0
		e.reg().Attributes = slices.DeleteFunc(e.reg().Attributes, Attributes.isEmpty)
	case accepted:
		a.Pending = false
		e.reg().history().Accepted(now, refusal.Key, 0)
	default:
		fx.notice(ObservationEnded, e.name(), "attributes of "+a.Path.String()+" were not set again: "+ending(r))
		if e.keepsRefusals() {
			e.changeHistory().Add(refusal, pauseAfter(r))
		} else if e.attributesAt = again(now, r).UnixNano(); e.attributesAt == nextRegister.UnixNano() {
			e.attributesAt, a.Pending = 0, false
		}
	}
	if e.reg().history() != nil {
		e.replan(now, fx)
	}
}
