package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/autoobserve"
	"dormouse/codec/query"
)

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

func (e observeWork) restoreAttributes(now time.Time, i int, fx *Effects) {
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

func (t *attributesTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	i := slices.Index(e.reg().Attributes, t.sent)
	if i < 0 || !e.observer().counts(end) {
		return // they stay Pending
	}
	a, values, refusal := &e.reg().Attributes[i], attributes(t.sent.Values()), judgeRefusal(now, end)
	refusal.Key = autoobserve.AttributesKey(a.Path, values)
	e.saveRegistration = true
	accepted := end.Succeeded()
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
		fx.AddNotice(ObservationEnded, e.name(), "the attributes of "+a.Path.String()+" could not be restored: "+ending(end))
		if e.keepsRefusals() {
			e.changeHistory().Add(refusal, pauseAfter(end))
		} else if !e.observer().pauseAttributes(again(now, end)) {
			a.Pending = false
		}
	}
	if e.reg().history() != nil {
		e.replan(now, fx)
	}
}
