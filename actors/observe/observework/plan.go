package observework

import (
	"slices"
	"strconv"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/domain/devicetype"
)

// Replan brings the observations, the attributes and the alarms about them up to date with the result of
// [AutoPlan]. It sends no request: Next does that for whatever is Pending afterwards.
func (w Work) Replan(now time.Time, fx *agenda.Effects) {
	wanted, steps := w.followPlan(now, fx)
	if wanted == nil || w.dueObservation(now) >= 0 || w.dueAttributes() >= 0 {
		return // the alarms wait for the device's responses
	}
	hasFoundLimit := w.history().Conclude(w.record().countEstablished())
	if hasFoundLimit {
		w.host.RecordChanged()
		w.Replan(now, fx)
		return
	}
	w.updateAlarms(now, wanted, steps, fx)
}

// ReplanWithoutAlarms is Replan, but leaves the alarms as they are.
func (w Work) ReplanWithoutAlarms(now time.Time, fx *agenda.Effects) { w.followPlan(now, fx) }

// followPlan makes the plan, and edits the observations and attributes to match it. It returns the plan's input and its
// steps, or nil if there is nothing to plan.
func (w Work) followPlan(now time.Time, fx *agenda.Effects) (*Wanted, []AutoStep) {
	r := w.record()
	if !r.Registered {
		return nil, nil
	}
	marked, extra := w.host.Targets(now, fx)
	if len(marked)+len(extra)+len(*r.Observations)+len(*r.Attributes) == 0 && r.History == nil {
		return nil, nil
	}
	periods := w.host.ConfiguredPeriods()
	r.History.Tidy(now, *r.Observations)
	wanted := w.record().wanted(marked, periods)
	wanted.Extra = extra
	steps := AutoPlan(wanted, w.history())
	w.silenceUnits(steps)
	w.planObservations(now, steps, fx)
	w.planAttributes(now, steps, fx)
	return wanted, steps
}

// wanted returns the input of the plan, without its extra paths.
func (r Record) wanted(marked []devicetype.Marked, periods Periods) *Wanted {
	wanted := &Wanted{Marked: marked, Periods: periods.attributes()}
	for i := range *r.Observations {
		if o := &(*r.Observations)[i]; !o.Auto && r.History.Refused(AutoKeyOf(o)) == nil {
			wanted.ByHand = append(wanted.ByHand, *o)
		}
	}
	return wanted
}

// attributes returns the periods as notification attributes. It leaves out a period of 0, and a pmax below pmin.
func (p Periods) attributes() (list []query.Attribute) {
	seconds := func(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) }
	if p.Min.Given && p.Min.Value > 0 {
		list = append(list, query.Attribute{Name: "pmin", Value: seconds(p.Min.Value)})
	}
	if p.Max.Given && p.Max.Value > 0 && p.Max.Value >= p.Min.Value {
		list = append(list, query.Attribute{Name: "pmax", Value: seconds(p.Max.Value)})
	}
	return list
}

// plannedSteps holds the steps for which the server requests an observation, by their paths.
type plannedSteps map[lwm2m.Path]*AutoStep

// hasDropped reports whether o was made by an earlier plan, and is not part of this one.
func (p plannedSteps) hasDropped(o *observe.Observation) bool { return o.Auto && p[o.Paths[0]] == nil }

// planObservations adds the observations that the plan has, and ends those that it no longer has.
func (w Work) planObservations(now time.Time, steps []AutoStep, fx *agenda.Effects) {
	planned := plannedSteps{}
	for i := range steps {
		if s := &steps[i]; !s.Covered && (!s.NoRoom || s.Probe) {
			planned[s.Path] = s
		}
	}
	for i := range steps {
		s := &steps[i]
		at := w.record().indexOf(s.Path)
		if s.Probe && at >= 0 && w.observation(at).Auto && !w.observation(at).Pending {
			w.cancelAutoObservation(now, at) // it gives its room to another observation
			at = -1
		}
		if at < 0 && planned[s.Path] != nil {
			w.addAutoObservation(s.Path)
		}
	}
	coming := w.schedulePending(now, planned, fx)

	// A dropped observation continues until its replacement is made, unless the replacement needs its room.
	for i := len(w.observations()) - 1; i >= 0; i-- {
		o := w.observation(i)
		if !planned.hasDropped(o) {
			continue
		}
		isReplaced := slices.ContainsFunc(coming, func(p lwm2m.Path) bool { return overlap(p, o.Paths[0]) })
		switch {
		case len(steps) == 0 && slices.Contains(firmware.Observed(), o.Paths[0]):
			w.removeObservation(now, i) // nothing needs the room, and the device is about to reboot
		case o.Pending, !isReplaced, !w.record().deviceHasRoom(), len(w.observations()) > observe.MaxObservations:
			w.cancelAutoObservation(now, i)
		}
	}
}

// schedulePending gives each wanted Pending observation the pause that the history of refusals demands. It returns the
// paths of the observations that are expected soon, because they are due or the device was only busy.
func (w Work) schedulePending(now time.Time, planned plannedSteps, fx *agenda.Effects) (coming []lwm2m.Path) {
	for i := range w.observations() {
		o := w.observation(i)
		if !o.Pending || planned.hasDropped(o) {
			continue
		}
		switch s := planned[o.Paths[0]]; {
		case !o.Auto:
			w.pauseObservation(now, i, w.history().NotBefore(AutoKeyOf(o)), fx)
		case s.Probe && w.record().deviceHasRoom(): // the request would not test the device's limit
			w.pauseObservation(now, i, nextRegister, fx)
		default:
			w.pauseObservation(now, i, s.NotBefore, fx)
		}
		if !w.mark(i).At.After(now) || w.history().IsBusy(AutoKeyOf(o)) {
			coming = append(coming, o.Paths...)
		}
	}
	return coming
}

// deviceHasRoom reports whether the device is expected to accept one more observation.
func (r Record) deviceHasRoom() bool { return r.History.HasRoom(r.countEstablished()) }

func (w Work) addAutoObservation(p lwm2m.Path) {
	set := w.record().Observations
	*set = append(*set, observe.Observation{
		Token: w.host.RandomToken(), Paths: []lwm2m.Path{p}, Format: lwm2m.FormatNone, Pending: true, Auto: true,
	})
	w.setMark(len(*set)-1, observe.Mark{})
	w.host.RecordChanged()
}
