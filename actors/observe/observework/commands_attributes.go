package observework

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

var errManyAttributes = errors.New("the device has attributes on too many paths")

// nextPreparation returns the next Write-Attributes request that an observe line needs, or a nil list if it needs none.
// The list also names the other attributes of the path, because they may have to be adjusted to those of the line.
func (c Commands) nextPreparation(line *command.Line) (lwm2m.Path, []query.Attribute) {
	own := AttributeValues(line.Attributes)
	if !IsObserve(line) || len(own) == 0 || c.w.record().TakesObserveQuery() {
		return lwm2m.Path{}, nil
	}
	for _, p := range command.PathSet(line.Paths) {
		confirmed := c.w.record().confirmedAttributes(p)
		if write := Combine(confirmed, own); !SameAttributes(write, confirmed) {
			return p, write
		}
	}
	return lwm2m.Path{}, nil
}

// PreparedObserve handles the success of a Write-Attributes request that was sent for an observe line. The caller then
// starts the line again, or fails it with the returned error.
//
// A device before LwM2M 1.2 takes no attributes in the query of an Observe, so it first gets such a request for each
// path. These attributes override all others of the path while the observation lasts. The registration record shows
// which paths are done, so the line needs no record of its progress.
func (c Commands) PreparedObserve(now time.Time, line *command.Line) error {
	p, write := c.nextPreparation(line)
	if write == nil {
		return nil
	}
	a := c.w.editAttributes(p)
	if a == nil {
		return errManyAttributes
	}
	a.set(write, a.manualList())
	a.Pending = false
	c.w.history().Accepted(now, AttributesKey(p, write), 0)
	return nil
}

// attributesToWrite returns the attributes of a writeattr line, and the period that has to be adjusted to them.
func (c Commands) attributesToWrite(line *command.Line) []query.Attribute {
	confirmed := c.w.record().confirmedAttributes(line.Paths[0])
	combined := Combine(confirmed, line.Attributes)
	return slices.Concat(line.Attributes, Except(combined, slices.Concat(confirmed, line.Attributes)))
}

// WroteAttributes handles the success of a writeattr line.
func (c Commands) WroteAttributes(now time.Time, line *command.Line, fx *agenda.Effects) {
	c.recordWrite(line)
	c.w.Replan(now, fx)
}

// recordWrite stores the attributes of a writeattr line. Before LwM2M 1.2, they replace the attributes of the same names
// that were given with an observation of the path.
func (c Commands) recordWrite(line *command.Line) {
	p := line.Paths[0]
	c.setManualAttributes(p, line.Attributes, c.attributesToWrite(line))
	isNamed := func(a query.Attribute) bool {
		return slices.ContainsFunc(line.Attributes, func(b query.Attribute) bool { return a.Name == b.Name })
	}
	r := c.w.record()
	for i := range *r.Observations {
		if o := &(*r.Observations)[i]; !r.TakesObserveQuery() && slices.Contains(o.Paths, p) {
			o.Query = AttributesText(slices.DeleteFunc(parseQuery(o.Query), isNamed))
		}
	}
}

// setManualAttributes records the attributes that a user has asked for on the path p, and those that were written.
func (c Commands) setManualAttributes(p lwm2m.Path, asked, written []query.Attribute) {
	r := c.w.record()
	a := c.w.editAttributes(p)
	if a == nil {
		return
	}
	before := a.list()
	merged := query.MergeAttributes(before, written)
	if r.hasRejected(p, before) && !SameAttributes(merged, written) {
		a.Pending = true // the device has only what was written now
	}
	a.set(merged, SetByHand(a.manualList(), asked, before))
	r.deleteEmptyAttributes()
	r.History.Accepted(time.Time{}, AttributesKey(p, written), 0)
}
