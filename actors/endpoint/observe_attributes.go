package endpoint

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// Attributes in the query of an Observe came with LwM2M 1.2. Older devices ignore them or answer
// 4.00. They get a Write-Attributes for each path first, and one that removes the attributes when
// the observation is cancelled. The registration says which are written, so the line needs no
// record of its progress.

var (
	errRootAttributes = errors.New("a device before LwM2M 1.2 takes no attributes for the root")
	errManyAttributes = errors.New("the device has attributes on too many paths")
)

func (e *Endpoint) takesObserveAttributes() bool { return !e.reg().Version.Less(lwm2m.V1_2) }

func observes(line *command.Line) bool {
	return line.Verb == command.Observe || line.Verb == command.ObserveComposite
}

// unwrittenPath returns the next path of an observing line that needs a Write-Attributes.
func (e *Endpoint) unwrittenPath(line *command.Line) (p lwm2m.Path, ok bool) {
	if !observes(line) || e.takesObserveAttributes() {
		return p, false
	}
	for _, p := range command.PathSet(line.Paths) {
		if len(autoobserve.Except(autoobserve.Values(line.Attributes), e.reg().setByHand(p))) > 0 {
			return p, true
		}
	}
	return p, false
}

// changesQuery reports that a line would make observation i again with another query. It then
// needs a new token, because a token is registered again only with the same options (RFC 7641
// section 3.3.1).
func (e *Endpoint) changesQuery(line *command.Line, i int) bool {
	return observes(line) && e.takesObserveAttributes() && attributesText(line.Attributes) != e.reg().Observations[i].Query
}

// wroteObserveAttributes takes the success of that Write-Attributes, and has the line started again.
func (e *Endpoint) wroteObserveAttributes(now time.Time, t *lineTask, fx *Effects) {
	if p, ok := e.unwrittenPath(&t.line); ok && !e.attributed(p, autoobserve.Values(t.line.Attributes)) {
		e.answerLine(now, t, t.line.Failed(errManyAttributes.Error()), fx)
		return
	}
	t.op.Attempt = operations.Attempt{}
	e.executing(now, t.op, fx)
}

// attachQueries has the attributes of observations written that were made with a query: under
// LwM2M 1.2, or by an earlier release.
func (e *Endpoint) attachQueries() {
	r := e.reg()
	for _, o := range r.Observations {
		if o.Query == "" || e.takesObserveAttributes() {
			continue
		}
		for _, p := range o.Paths {
			if list := autoobserve.Values(attributes(o.Query)); !p.IsRoot() && len(list) > 0 && e.attributed(p, list) {
				r.Attributes[r.attributesOf(p)].Pending = true
			}
		}
	}
}

// detachQuery gives the attributes of an observation back to the plan, except those to keep.
func (e *Endpoint) detachQuery(o *observe.Observation, keep []query.Attribute) {
	r, over := e.reg(), autoobserve.Except(attributes(o.Query), keep)
	for _, p := range o.Paths {
		if i := r.attributesOf(p); i >= 0 && len(over) > 0 && !e.takesObserveAttributes() {
			a := &r.Attributes[i]
			a.set(attributes(a.Text), autoobserve.Except(a.setByHand(), over))
		}
	}
}

// wroteAttributes takes the success of a writeattr. What it names is no longer the observation's.
func (e *Endpoint) wroteAttributes(line *command.Line) {
	p := line.Paths[0]
	e.attributed(p, line.Attributes)
	named := func(a query.Attribute) bool {
		return slices.ContainsFunc(line.Attributes, func(b query.Attribute) bool { return a.Name == b.Name })
	}
	for i := range e.reg().Observations {
		if o := &e.reg().Observations[i]; !e.takesObserveAttributes() && slices.Contains(o.Paths, p) {
			o.Query = attributesText(slices.DeleteFunc(attributes(o.Query), named))
		}
	}
}
