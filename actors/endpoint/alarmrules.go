package endpoint

import (
	"bytes"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/codec/wire"
	"dormouse/internal/domain/alarmrule"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/domain/decoded"
	"dormouse/internal/reading"
)

// Package alarmrule decides what the alarm rules of a tenant make of a device. Two flags of the contact say
// that the rules remember something of it, so that most messages read and write nothing for them.

// ruleWork asks the device nothing. It judges readings, and what changes without one.
type ruleWork struct{ adapter }

func (e *Endpoint) rules() ruleWork { return ruleWork{adapter{e}} }

// ruleState is the record of wire.ClassRuleState in memory.
type ruleState struct {
	alarmrule.State
	stored []byte
}

// inForce returns the rules for the device. One whose name was given back has none.
func (e ruleWork) inForce() *alarmrule.Set {
	if e.shard.Env.AlarmRules == nil || !e.at.Registered && e.reg().Released {
		return nil
	}
	return e.shard.Env.AlarmRules(e.shard.handling.now, e.common().Tenant)
}

// saw judges the values of a message, before they become last values.
func (e ruleWork) saw(arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	concerned := e.inForce().Concerned(nodes, e.at.Rules)
	if len(concerned) == 0 {
		return
	}
	values := make([]alarmrule.Value, len(nodes))
	for i, n := range nodes {
		values[i] = alarmrule.Value{Path: n.Path, Value: n.Value, Time: timeOfReading(arrival, n.At), Verdict: e.judge(arrival, n.Path, n.At, from)}
		if e.isAskedAgain(arrival, &n, from) {
			values[i].Kind = reading.Repeat
		}
	}
	e.apply(fx, func(j *alarmrule.Judge) {
		for _, r := range concerned {
			j.Readings(r, values)
		}
	})
}

// sawFields judges the readings of a decoded payload. after has them as last values, and is not committed yet.
func (e ruleWork) sawFields(news []decoded.News, after *decoded.State, fx *Effects) {
	for _, r := range e.inForce().Rules() {
		if values := r.FieldValues(news); len(values) > 0 {
			e.apply(fx, func(j *alarmrule.Judge) {
				if r.Measure != alarmrule.OfSilence {
					j.Readings(r, values)
					return
				}
				j.Device = judgedDevice{e.Endpoint, fx, after}
				j.Review(r)
			})
		}
	}
}

// sameReading is for how long an unchanged value is no new reading, if the server has only asked for it again.
const sameReading = 10 * time.Second

// isAskedAgain finds such a value. After a Register, an Observe and a Read of the instance bring the same one.
func (e ruleWork) isAskedAgain(arrival time.Time, n *lwm2m.Node, from *origin) bool {
	if n.At != 0 || from.source != changelog.ObserveResponse && from.cause != mapping.Surveyed || !e.readValues() {
		return false
	}
	last, known := e.values[n.Path]
	return known && last.has(n.Value) && arrival.UnixNano()-last.Arrival < int64(sameReading)
}

// dropInstances clears the alarms of instances that are gone.
func (e ruleWork) dropInstances(gone func(lwm2m.Path) bool, fx *Effects) {
	if e.at.Rules {
		e.apply(fx, func(j *alarmrule.Judge) { j.DropInstances(gone) })
	}
}

// review judges without a reading. It waits for the end of a backlog, whose last values are not the newest.
func (e ruleWork) review(floodsKnown time.Time, fx *Effects) {
	if rules := e.inForce(); rules != nil && e.backlog == nil {
		e.apply(fx, func(j *alarmrule.Judge) {
			j.FloodsKnown = floodsKnown
			for _, r := range rules.Rules() {
				j.Review(r)
			}
		})
	}
}

func (e ruleWork) timerFired(_ time.Time, fx *Effects) {
	if e.at.Rules {
		e.review(time.Time{}, fx)
	}
}

// commit lets any message clear an alarm for silence.
func (e ruleWork) commit(now time.Time, fx *Effects) {
	if e.at.RulesSilence && e.at.LastContact.Equal(now) {
		e.review(time.Time{}, fx)
	}
}

// apply writes what a Judge decides: the alarms, the state and the timer.
func (e ruleWork) apply(fx *Effects, decide func(*alarmrule.Judge)) {
	s, err := e.state()
	if fx.Fail(err); fx.Failed != nil {
		return
	}
	var device interface {
		alarmrule.Device
		alarmrule.History
	} = judgedDevice{e: e.Endpoint, fx: fx}
	j := alarmrule.Judge{Device: device, History: device, State: &s.State, Now: e.shard.handling.now}
	if decide(&j); fx.Failed != nil {
		return
	}
	fx.Fail(e.changeAlarms(j.Now, j.Changes, fx))
	if record := s.Append(nil); !bytes.Equal(record, s.stored) {
		if s.stored = record; s.IsEmpty() {
			fx.Batch.Delete(wire.ClassRuleState, wire.EndpointKey(e.id))
		} else {
			fx.Batch.Put(wire.ClassRuleState, wire.EndpointKey(e.id), record)
		}
		e.at.Rules, e.at.RulesSilence, e.saveContact = !s.IsEmpty(), s.HasSilence(), true
	}
	if at := s.Deadline(e.inForce()); !at.IsZero() {
		e.armFor(j.Now, at.Add(time.Millisecond-1), fx)
	}
}

func (e ruleWork) state() (s *ruleState, err error) {
	if e.own.rule != nil {
		return e.own.rule, nil
	}
	if s = new(ruleState); e.at.Rules {
		if s.stored, _, err = e.shard.state().Get(e.shard.ID, wire.ClassRuleState, wire.EndpointKey(e.id), nil); err != nil {
			return nil, err
		}
		s.State, _ = alarmrule.ParseState(s.stored) // a damaged record must not stop the readings: the rules begin anew
	}
	e.own.rule = s
	return s, nil
}

func (e ruleWork) changeAlarms(now time.Time, changes []alarmrule.Change, fx *Effects) error {
	if len(changes) == 0 {
		return nil
	}
	r, err := e.recorder(fx)
	if err != nil {
		return err
	}
	defer e.recorded()
	var refused refusals
	for i := range changes {
		if err := refused.count(r.ApplyRule(now, &changes[i], &fx.Batch)); err != nil {
			return err
		}
	}
	return e.reportRefusals(now, refused, fx)
}

// keepOnly clears the alarms of all rules that are not in a set.
func (e ruleWork) keepOnly(rules *alarmrule.Set, fx *Effects) {
	if e.at.Rules {
		e.apply(fx, func(j *alarmrule.Judge) { j.KeepOnly(rules) })
	}
}

// ReviewRules has a device follow its tenant's alarm rules now, and not only with its next reading.
type ReviewRules struct {
	// Complete says that this node has the newest rules, so that an unknown one was removed.
	Complete    bool
	FloodsKnown time.Time // see alarmrule.Judge
	Reply       func(error)
}

func (ev *ReviewRules) refuse(err error) { ev.Reply(err) }

func (ev *ReviewRules) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.known {
		if ev.Complete {
			e.rules().keepOnly(e.rules().inForce(), fx)
		}
		e.rules().review(ev.FloodsKnown, fx)
		e.replan(now, fx)
	}
	replyError(ev.Reply, nil, fx)
}

// LeaveRules clears the alarms of all rules, because the device is about to leave its tenant.
type LeaveRules struct{ Reply func(error) }

func (ev *LeaveRules) refuse(err error) { ev.Reply(err) }

func (ev *LeaveRules) handle(e *Endpoint, _ time.Time, fx *Effects) {
	e.rules().keepOnly(nil, fx)
	replyError(ev.Reply, nil, fx)
}

// marked returns what device types and rules want observed on the device.
func (e ruleWork) marked(fx *Effects) []protocol.Marked {
	marked := e.protocols().Marked(e.common().Objects, e.common().Version)
	if rules := e.inForce(); rules != nil {
		return rules.Mark(marked, judgedDevice{e: e.Endpoint, fx: fx})
	}
	return marked
}
