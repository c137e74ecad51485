package observework

import (
	"slices"
	"strconv"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// The server needs a device's default notification periods (/1/x/2 and /1/x/3) to notice that an observation has
// gone quiet. It never reads them for that purpose, but copies them into the registration record whenever the
// device reports them or accepts a Write of them. Watching an observation thus needs no last known values.

// NoteValue remembers the value of the resource p if that resource is a default period. For any other resource, it reads
// no record.
func (w Work) NoteValue(p lwm2m.Path, v lwm2m.Value) {
	if !observe.IsDefaultPeriod(p) {
		return
	}
	seconds, _ := v.As(lwm2m.KindInteger) // any other value makes the period unknown
	if len(w.record().DefaultPeriods) == 0 && seconds.Int() <= 0 {
		return
	}
	_, defaults := w.host.Learned()
	isChanged := defaults.Set(p, seconds.Int())
	if isChanged {
		w.host.RecordChanged()
	}
}

// ChangedValues updates the default periods after a successful line, which may have changed the values at and below the
// given paths.
func (c Commands) ChangedValues(line *command.Line, paths []lwm2m.Path) {
	if len(c.w.record().DefaultPeriods) > 0 {
		_, defaults := c.w.host.Learned()
		for _, p := range paths {
			isChanged := defaults.Forget(p)
			if isChanged {
				c.w.host.RecordChanged()
			}
		}
	}
	for _, v := range line.Values {
		isWritten := slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.Contains(v.Path) })
		if isWritten && observe.IsDefaultPeriod(v.Path) {
			seconds, _ := strconv.ParseInt(v.Text, 10, 64) // 0 if the text is not a number
			c.w.NoteValue(v.Path, lwm2m.Integer(seconds))
		}
	}
}

// maxPeriod returns the longest time between two notifications of an observation, or 0 if the server knows of no limit.
// A composite observation has the shortest pmax of its paths.
func (r Record) maxPeriod(o *observe.Observation) (shortest time.Duration) {
	var defaultMin, defaultMax time.Duration
	if len(r.DefaultPeriods) > 0 {
		defaultMin, defaultMax = r.DefaultPeriods.Periods(r.Objects)
	}
	if o.Pending || len(*r.Attributes) == 0 && o.Query == "" && defaultMax == 0 {
		return 0
	}
	for _, p := range o.Paths {
		// The attributes of the request come first. Then each path inherits those of the path above it. The device's
		// default periods come last.
		var inEffect []query.Attribute
		if r.TakesObserveQuery() {
			inEffect = parseQuery(o.Query)
		}
		for n := p.Len(); n > 0; n-- {
			inEffect = append(inEffect, r.confirmedAttributes(p.Prefix(n))...)
		}
		// A device ignores a pmax that is 0 or below pmin (OMA Core 5.1.2).
		pmin := findPeriod(inEffect, "pmin", defaultMin)
		pmax := findPeriod(inEffect, "pmax", defaultMax)
		if pmax > 0 && pmax >= pmin && (shortest == 0 || pmax < shortest) {
			shortest = pmax
		}
	}
	return shortest
}

// findPeriod finds the first notification attribute in list with the given name, such as "pmax", and converts its
// value in seconds to a duration. It returns byDefault if list has no such attribute.
func findPeriod(list []query.Attribute, name string, byDefault time.Duration) time.Duration {
	i := slices.IndexFunc(list, func(a query.Attribute) bool { return a.Name == name })
	if i < 0 {
		return byDefault
	}
	seconds, _ := strconv.ParseUint(list[i].Value, 10, 32) // a number that is too large gives the largest value
	return time.Duration(seconds) * time.Second
}
