package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// attributesTask is a Write-Attributes request for a Pending entry. The attributes that are to be removed get a request
// of their own first, so that they are removed even if the device rejects the new ones.
//
// If a path has no attributes, Anjay Lite takes a removal as the largest value: after a bare pmin, it never notifies.
// So if the path may have no attributes, the server prepares a removal by setting pmin=0.
type attributesTask struct {
	sent          Attributes // the entry may have changed by the time that the response arrives
	isPreparation bool       // the request sets pmin=0
}

// sendAttributes sends the next request for the entry with the index i.
func (w Work) sendAttributes(now time.Time, i int, fx *agenda.Effects) {
	a := &(*w.record().Attributes)[i]
	t := &attributesTask{}
	write := a.removals()
	switch {
	case len(write) == 0:
		write = a.list()
	case !a.onDevice:
		t.isPreparation = true
		write = []query.Attribute{{Name: "pmin", Value: "0"}}
		a.set(WithRemoval(a.list(), "pmin"), a.manualList())
		w.host.RecordChanged()
	}
	a.onDevice = false
	t.sent = *a
	request := command.AttributesRequest(w.host.Device(now), a.Path, write)
	w.host.Send(now, request, w.host.NewToken(), t, fx)
}

func (t *attributesTask) Answered(w Work, now time.Time, end agenda.End, fx *agenda.Effects) {
	r := w.record()
	i := slices.Index(*r.Attributes, t.sent)
	if i < 0 || !isConclusive(end) {
		return // the entry stays Pending
	}
	a, values := &(*r.Attributes)[i], parseQuery(t.sent.Values())
	key := AttributesKey(a.Path, values)
	removals := a.removals()
	w.host.RecordChanged()
	switch periods := AutoPeriods(removals); {
	case t.isPreparation && end.Succeeded():
		a.onDevice = true
	case !t.isPreparation && !end.Succeeded() && len(periods) > 0 && len(periods) < len(removals):
		a.set(append(periods, values...), a.manualList()) // the device may know no attributes but pmin and pmax
	case len(removals) > 0: // the removal is over, whatever the response is
		a.set(values, a.manualList())
		a.Pending = len(values) > 0
		r.deleteEmptyAttributes()
	case end.Succeeded():
		a.Pending = false
		r.History.Accepted(now, key, 0)
	default:
		w.attributesFailed(now, a.Path, key, end, fx)
	}
	if w.history() != nil {
		w.Replan(now, fx)
	}
}

func (t *attributesTask) Stopped(w Work, now time.Time, end agenda.End) {
	if isRefusalByCutOff(end) {
		w.noteAttributesRefused(now, AttributesKey(t.sent.Path, t.sent.list()), end)
	}
}

// attributesFailed handles a request that has ended without setting the attributes of the path p.
func (w Work) attributesFailed(now time.Time, p lwm2m.Path, key AutoKey, end agenda.End, fx *agenda.Effects) {
	detail := "the attributes of " + p.String() + " could not be restored: " + end.Describe()
	fx.AddNotice(agenda.ObservationEnded, w.record().Name, detail)
	w.noteAttributesRefused(now, key, end)
}

func (w Work) noteAttributesRefused(now time.Time, key AutoKey, end agenda.End) {
	refusal := refusalOf(now, end)
	refusal.AutoKey = key
	w.editHistory().Add(refusal, firstPause(end))
}
