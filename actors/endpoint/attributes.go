package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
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

// heldAttributes returns those that the device has confirmed for a path.
func (r *Registration) heldAttributes(p lwm2m.Path) []query.Attribute {
	i := r.attributesOf(p)
	if i < 0 || r.Attributes[i].Pending {
		return nil
	}
	held := autoobserve.Values(attributes(r.Attributes[i].Text))
	if r.history().Refused(autoobserve.AttributesKey(p, held)) != nil {
		return nil
	}
	return held
}

// attributesEntry returns the entry of a path for a change, and makes it if there is room.
func (e observeWork) attributesEntry(p lwm2m.Path) *Attributes {
	r := e.reg()
	i := r.attributesOf(p)
	if i < 0 && len(r.Attributes) >= observe.MaxObservations {
		return nil
	}
	if i < 0 {
		i, r.Attributes = len(r.Attributes), append(r.Attributes, Attributes{Path: p, Auto: true})
	}
	e.saveRegistration = true
	return &r.Attributes[i]
}

// attributed notes that a person has set attributes on a path, and what was written for that.
func (e observeWork) attributed(p lwm2m.Path, set, write []query.Attribute) {
	r, a := e.reg(), e.attributesEntry(p)
	if a == nil {
		return
	}
	held := attributes(a.Text)
	merged := query.MergeAttributes(held, write)
	if r.history().Refused(autoobserve.AttributesKey(p, held)) != nil && !autoobserve.Same(merged, write) {
		a.Pending = true // the device has only what was written now
	}
	if e.keepsRefusals() {
		a.set(merged, autoobserve.SetByHand(a.setByHand(), set, held))
	} else { // the registration cannot say which are whose
		a.set(autoobserve.Values(merged), autoobserve.Values(merged))
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, Attributes.isEmpty)
	r.history().Accepted(time.Time{}, autoobserve.AttributesKey(p, write), 0)
}

// overrides returns the attributes that people want on a path, whatever the plan has.
func (r *Registration) overrides(p lwm2m.Path) []query.Attribute {
	byHand := r.setByHand(p)
	if !r.Version.Less(lwm2m.V1_2) {
		return byHand
	}
	own := r.queryOf(p)
	if len(own) == 0 {
		return byHand
	}
	return autoobserve.Override(byHand, own)
}

// followAttributes has the attributes of each path written where they differ from what is wanted.
func (e observeWork) followAttributes(now time.Time, steps []autoobserve.Step, fx *Effects) {
	r := e.reg()
	planned := map[lwm2m.Path][]query.Attribute{}
	for i := range steps {
		s := &steps[i]
		observed := func(o observe.Observation) bool { return slices.Contains(o.Paths, s.Path) }
		if s.NoRoom || s.Covered && !slices.ContainsFunc(r.Observations, observed) {
			continue
		}
		planned[s.Path] = s.Attributes
		if len(s.Attributes) > 0 && r.attributesOf(s.Path) < 0 {
			e.attributesEntry(s.Path)
		}
	}
	for _, o := range r.Observations {
		for _, p := range o.Paths {
			if o.Query != "" && !e.takesObserveAttributes() && !p.IsRoot() && r.attributesOf(p) < 0 {
				e.attributesEntry(p)
			}
		}
	}
	for i := range r.Attributes {
		a := &r.Attributes[i]
		before := *a
		switch want, isPlanned := planned[a.Path]; {
		case !a.Auto && !e.keepsRefusals():
		case isPlanned || !e.isAutoObserved(a.Path): // one that goes on for a while keeps its attributes
			e.wantAttributes(now, a, want, fx)
		}
		e.saveRegistration = e.saveRegistration || *a != before
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, Attributes.isEmpty)
}

func (e observeWork) isAutoObserved(p lwm2m.Path) bool {
	i := e.reg().Observations.ByPaths([]lwm2m.Path{p}, false)
	return i >= 0 && e.reg().Observations[i].Auto && !e.reg().Observations[i].Pending
}

// wantAttributes makes an entry Pending if the device needs a request, and has no pause for it.
func (e observeWork) wantAttributes(now time.Time, a *Attributes, planned []query.Attribute, fx *Effects) {
	history, byHand, held := e.reg().history(), a.setByHand(), attributes(a.Text)
	want := history.Offer(a.Path, autoobserve.Combine(planned, e.reg().overrides(a.Path)))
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

// waitsToBeWritten is false for the attributes of an observation that has a pause.
func (e observeWork) waitsToBeWritten(a *Attributes) bool {
	if !a.Pending || !a.Auto {
		return a.Pending
	}
	i := e.reg().Observations.ByPaths([]lwm2m.Path{a.Path}, false)
	return i < 0 || !e.markOf(i).At.Equal(nextRegister)
}

// forgetAttributesByHand keeps only what the plan has set. A device may keep that through a
// De-register, so the server must still know what to remove.
func (e observeWork) forgetAttributesByHand() {
	r := e.reg()
	for i := range r.Attributes {
		a := &r.Attributes[i]
		a.set(autoobserve.Except(attributes(a.Text), a.setByHand()), nil)
	}
	r.Attributes = slices.DeleteFunc(r.Attributes, Attributes.isEmpty)
}
