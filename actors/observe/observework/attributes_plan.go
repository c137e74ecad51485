package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// planAttributes has the attributes of each path written if they differ from those that are wanted.
func (w Work) planAttributes(now time.Time, steps []AutoStep, fx *agenda.Effects) {
	r := w.record()
	planned := map[lwm2m.Path][]query.Attribute{}
	for i := range steps {
		s := &steps[i]
		hasPath := func(o observe.Observation) bool { return slices.Contains(o.Paths, s.Path) }
		if s.NoRoom || s.Covered && !slices.ContainsFunc(*r.Observations, hasPath) {
			continue
		}
		planned[s.Path] = s.Attributes
		if len(s.Attributes) > 0 {
			w.ensureAttributes(s.Path)
		}
	}
	for _, o := range *r.Observations {
		for _, p := range o.Paths {
			if o.Query != "" && !r.TakesObserveQuery() && !p.IsRoot() {
				w.ensureAttributes(p)
			}
		}
	}
	for i := range *r.Attributes {
		a := &(*r.Attributes)[i]
		before := *a
		want, isPlanned := planned[a.Path]
		if isPlanned || !r.isAutoObserved(a.Path) { // a dropped observation keeps its attributes while it continues
			w.wantAttributes(now, a, want, fx)
		}
		if *a != before {
			w.host.RecordChanged()
		}
	}
	r.deleteEmptyAttributes()
}

// ensureAttributes creates an entry for the path p, if there is none and the record has room.
func (w Work) ensureAttributes(p lwm2m.Path) {
	if findAttributes(*w.record().Attributes, p) == nil {
		w.editAttributes(p)
	}
}

// isAutoObserved reports whether the device has an observation of p that a plan has made.
func (r Record) isAutoObserved(p lwm2m.Path) bool {
	set, i := *r.Observations, r.indexOf(p)
	return i >= 0 && set[i].Auto && !set[i].Pending
}

// wantAttributes combines the planned attributes with those of users in the entry a. It makes the entry Pending if the
// device needs a request, unless that request is paused after a refusal.
func (w Work) wantAttributes(now time.Time, a *Attributes, planned []query.Attribute, fx *agenda.Effects) {
	r := w.record()
	manual := a.manualList()
	current := a.list()
	want := r.History.Offer(a.Path, Combine(planned, r.overrides(a.Path)))
	if write := r.History.Replace(a.Path, current, want); !SameAttributes(write, current) {
		a.onDevice = !a.Pending && len(current) > 0 && !r.hasRejected(a.Path, current)
		a.set(write, manual)
		a.Pending = true
	}
	if refusal := r.History.Refused(AttributesKey(a.Path, want)); refusal != nil {
		next := r.History.NotBefore(refusal.AutoKey)
		a.Pending = !next.After(now)
		if !a.Pending {
			w.host.SetTimer(now, next, fx)
		}
	}
	a.Pending = a.Pending && a.Text != ""
}
