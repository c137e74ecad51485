// Package rulework applies a tenant's alarm rules to one device. It decides when the rules are evaluated, and stores
// what they remember. Package alarmrule makes the evaluation itself. This kind of work sends the device no requests.
package rulework

import (
	"bytes"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
)

// Host is what the rules need of the device's endpoint.
type Host interface {
	ID() ids.Endpoint
	// Status reads nothing from the store.
	Status() Status

	// Rules returns the rules that apply to the device, or nil if there are none.
	Rules(now time.Time) *alarmrule.Set
	// Device returns the device as the rules see it. If fields is not nil, it replaces the stored decoded fields.
	Device(now time.Time, fields *decoder.State, fx *agenda.Effects) Device

	// SetFlags changes the rules' flags in the contact record.
	SetFlags(Flags)
	// ReadState returns the device's record of class wire.ClassRuleState.
	ReadState() ([]byte, error)

	// ChangeAlarms raises, updates and clears alarms of the device.
	ChangeAlarms(now time.Time, changes []alarmrule.Change, fx *agenda.Effects) error
	// SetTimer makes sure that the endpoint's stored timer fires no later than at.
	SetTimer(now, at time.Time, fx *agenda.Effects)
}

// Device provides the properties and the earlier readings of the device.
type Device interface {
	alarmrule.Device
	alarmrule.History
}

// Status is what the rules can know about a device without a read.
type Status struct {
	Flags
	LastContact time.Time // the time of the device's last message
	HasBacklog  bool      // a large message is still being stored, so the last values are not the newest
}

// Flags summarize the stored state in the contact record, so that most messages need not read that state.
type Flags struct {
	HasState   bool // the rules remember something about the device
	HasSilence bool // a rule has raised an alarm because the device is silent
}

// State is what the rules keep while the endpoint is in memory. The zero value means that nothing has been read yet.
type State struct{ record *record }

type record struct {
	alarmrule.State
	stored []byte // the encoding that was last read or written
}

// Work is the alarm rules of one device. It is a small value that the endpoint makes for each use.
type Work struct {
	agenda.Idle
	host  Host
	state *State
}

// New binds the work to an endpoint and to that endpoint's state.
func New(host Host, state *State) Work { return Work{host: host, state: state} }

// TimerFired implements agenda.Work. It evaluates the conditions that depend on the passing of time.
func (w Work) TimerFired(now time.Time, fx *agenda.Effects) {
	if w.host.Status().HasState {
		w.Review(now, time.Time{}, fx)
	}
}

// Commit implements agenda.Work. Any message from the device clears an alarm for its silence.
func (w Work) Commit(now time.Time, fx *agenda.Effects) {
	if s := w.host.Status(); s.HasSilence && s.LastContact.Equal(now) {
		w.Review(now, time.Time{}, fx)
	}
}

// EvaluateValues evaluates the values of a message, before they become the last known values. readings converts nodes.
// It is called only if a rule concerns one of them, which is rare.
func (w Work) EvaluateValues(now time.Time, nodes []lwm2m.Node, readings func() []alarmrule.Value, fx *agenda.Effects) {
	concerned := w.host.Rules(now).Concerned(nodes, w.host.Status().HasState)
	if len(concerned) == 0 {
		return
	}
	values := readings()
	w.apply(now, fx, func(j *alarmrule.Judge) {
		for _, r := range concerned {
			j.Readings(r, values)
		}
	})
}

// EvaluateFields evaluates the readings of a decoded payload. after already has them as last values, but has not been
// committed yet.
func (w Work) EvaluateFields(now time.Time, news []decoder.News, after *decoder.State, fx *agenda.Effects) {
	for _, r := range w.host.Rules(now).Rules() {
		values := r.FieldValues(news)
		if len(values) == 0 {
			continue
		}
		w.apply(now, fx, func(j *alarmrule.Judge) {
			if r.Measure != alarmrule.OfSilence {
				j.Readings(r, values)
				return
			}
			j.Device = w.host.Device(now, after, fx)
			j.Review(r)
		})
	}
}

// Review evaluates all rules without a new reading. It does nothing while the device has a backlog, whose end fires the
// timer again. floodsKnown is as in alarmrule.Judge.
func (w Work) Review(now, floodsKnown time.Time, fx *agenda.Effects) {
	rules := w.host.Rules(now)
	if rules == nil || w.host.Status().HasBacklog {
		return
	}
	w.apply(now, fx, func(j *alarmrule.Judge) {
		j.FloodsKnown = floodsKnown
		for _, r := range rules.Rules() {
			j.Review(r)
		}
	})
}

// CorrectClock applies alarmrule.State.CorrectClock.
func (w Work) CorrectClock(now, from time.Time, ahead time.Duration, fx *agenda.Effects) {
	if w.host.Status().HasState {
		w.apply(now, fx, func(j *alarmrule.Judge) { j.State.CorrectClock(from, ahead) })
	}
}

// EraseBefore applies alarmrule.State.EraseBefore.
func (w Work) EraseBefore(now, until time.Time, fx *agenda.Effects) {
	if w.host.Status().HasState {
		w.apply(now, fx, func(j *alarmrule.Judge) { j.State.EraseBefore(until) })
	}
}

// DropInstances clears the alarms of the object instances for which isGone returns true.
func (w Work) DropInstances(now time.Time, isGone func(lwm2m.Path) bool, fx *agenda.Effects) {
	if w.host.Status().HasState {
		w.apply(now, fx, func(j *alarmrule.Judge) { j.DropInstances(isGone) })
	}
}

// KeepOnly clears the alarms of all rules that are not in the given set. A nil set clears the alarms of all rules.
func (w Work) KeepOnly(now time.Time, rules *alarmrule.Set, fx *agenda.Effects) {
	if w.host.Status().HasState {
		w.apply(now, fx, func(j *alarmrule.Judge) { j.KeepOnly(rules) })
	}
}

// apply lets decide use a Judge, and then writes the results: the alarms, the state and the timer.
func (w Work) apply(now time.Time, fx *agenda.Effects, decide func(*alarmrule.Judge)) {
	r, err := w.load()
	fx.Fail(err)
	if fx.Failed != nil {
		return
	}
	device := w.host.Device(now, nil, fx)
	j := alarmrule.Judge{Device: device, History: device, State: &r.State, Now: now}
	decide(&j)
	if fx.Failed != nil {
		return
	}
	if len(j.Changes) > 0 {
		fx.Fail(w.host.ChangeAlarms(now, j.Changes, fx))
	}
	w.store(r, &fx.Batch)
	if at := r.Deadline(w.host.Rules(now)); !at.IsZero() {
		w.host.SetTimer(now, at.Add(time.Millisecond-1), fx) // timers round down to milliseconds
	}
}

// load returns the state of the rules, which it reads on first use.
func (w Work) load() (r *record, err error) {
	if w.state.record != nil {
		return w.state.record, nil
	}
	r = new(record)
	if w.host.Status().HasState {
		r.stored, err = w.host.ReadState()
		if err != nil {
			return nil, err
		}
		r.State, _ = alarmrule.ParseState(r.stored) // after a damaged record, the rules start again
	}
	w.state.record = r
	return r, nil
}

// store writes the state if it has changed.
func (w Work) store(r *record, b *wire.Batch) {
	encoded := r.Append(nil)
	if bytes.Equal(encoded, r.stored) {
		return
	}
	r.stored = encoded
	if key := wire.EndpointKey(w.host.ID()); r.IsEmpty() {
		b.Delete(wire.ClassRuleState, key)
	} else {
		b.Put(wire.ClassRuleState, key, encoded)
	}
	w.host.SetFlags(Flags{HasState: !r.IsEmpty(), HasSilence: r.HasSilence()})
}
