package endpoint

import (
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/alarmrule/rulework"
	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// ruleHost gives the alarm rule evaluator access to one device's state and alarms. It implements rulework.Host.
type ruleHost struct{ hostBase }

func (h ruleHost) work() rulework.Work { return rulework.New(h, &h.e.own.rule) }

func (e *Endpoint) rules() rulework.Work { return ruleHost{hostBase{e}}.work() }

func (h ruleHost) Rules(now time.Time) *alarmrule.Set { return rulesInForce(h.e, now) }

func (h ruleHost) Device(now time.Time, fields *decoder.State, fx *Effects) rulework.Device {
	return judgedDevice{e: h.e, now: now, fx: fx, fields: fields}
}

func (h ruleHost) Status() rulework.Status {
	c := &h.e.at
	return rulework.Status{
		Flags:       rulework.Flags{HasState: c.Rules, HasSilence: c.RulesSilence},
		LastContact: c.LastContact, HasBacklog: h.e.backlog != nil,
	}
}

func (h ruleHost) SetFlags(f rulework.Flags) {
	h.e.at.Rules = f.HasState
	h.e.at.RulesSilence = f.HasSilence
	h.e.saveContact = true
}

func (h ruleHost) ReadState() ([]byte, error) {
	stored, _, err := h.e.shard.state().Get(h.e.shard.ID, wire.ClassRuleState, wire.EndpointKey(h.e.id), nil)
	return stored, err
}

func (h ruleHost) ChangeAlarms(now time.Time, changes []alarmrule.Change, fx *Effects) error {
	r, err := h.e.recorder(now, fx)
	if err != nil {
		return err
	}
	defer h.e.recorded()
	var refused refusals
	for i := range changes {
		err := refused.count(r.ApplyRule(h.e.shard.Env.RecordTime(now), &changes[i], &fx.Batch))
		if err != nil {
			return err
		}
	}
	return h.e.reportRefusals(now, now, refused, fx)
}

// rulesInForce returns the tenant's alarm rules for evaluating the device. It returns nil for a retired device, which
// is one that has been replaced or whose name has been freed for reuse.
func rulesInForce(e *Endpoint, now time.Time) *alarmrule.Set {
	if e.shard.Env.AlarmRules == nil || !e.at.Registered && e.reg().Released || isReplaced(e) {
		return nil
	}
	return e.shard.Env.AlarmRules(now, e.common().Tenant)
}

// markedResources returns the resources that the server should observe automatically, because a device type or an alarm
// rule needs their values.
func markedResources(e *Endpoint, now time.Time, fx *Effects) []devicetype.Marked {
	marked := e.common().MarkedByTypes(e.shard.Env)
	if rules := rulesInForce(e, now); rules != nil {
		return rules.Mark(marked, judgedDevice{e: e, now: now, fx: fx})
	}
	return marked
}

// evaluateRules checks newly received resource values against the tenant's alarm rules. It must be called before the
// new values overwrite the previously stored ones.
func evaluateRules(e *Endpoint, arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	readings := func() []alarmrule.Value {
		values := make([]alarmrule.Value, len(nodes))
		for i, n := range nodes {
			values[i] = alarmrule.Value{
				Path: n.Path, Value: n.Value, Unit: n.Unit, Time: timeOfReading(arrival, n.At),
				Verdict: e.judge(arrival, n.Path, n.At, from),
			}
			if isAskedAgain(e, arrival, &n, from) {
				values[i].Kind = reading.Repeat
			}
		}
		return values
	}
	e.rules().EvaluateValues(from.storedAt, nodes, readings, fx)
}

// sameReading is the window for detecting duplicate readings. If the server requests a value again within this time and
// the value is unchanged, alarm rules do not count it as a new reading.
const sameReading = 10 * time.Second

// isAskedAgain reports whether n merely repeats a recent reading because the server requested the same resource twice.
// For example, after a device registers, an Observe request and a Read request may both return the same value.
func isAskedAgain(e *Endpoint, arrival time.Time, n *lwm2m.Node, from *origin) bool {
	if n.At != 0 || from.source != changelog.ObserveResponse && from.cause != devicetype.Surveyed || !e.readValues() {
		return false
	}
	last, known := e.values[n.Path]
	return known && last.has(n.Value) && arrival.UnixNano()-last.Arrival < int64(sameReading)
}

// ReviewRules applies the tenant's alarm rules to a device immediately, without waiting for its next reading.
type ReviewRules struct {
	// Complete is true if this node has the newest rules. A rule that the node does not know has then been deleted.
	Complete    bool
	FloodsKnown time.Time // see alarmrule.Judge
	Reply       func(error)
}

func (ev *ReviewRules) refuse(err error) { ev.Reply(err) }

func (ev *ReviewRules) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.known {
		if ev.Complete {
			e.rules().KeepOnly(now, rulesInForce(e, now), fx)
		}
		e.rules().Review(now, ev.FloodsKnown, fx)
		e.replan(now, fx)
	}
	replyError(ev.Reply, nil, fx)
}

// LeaveRules is the event that clears all alarms that alarm rules have raised for a device. It is sent before the
// device leaves its tenant.
type LeaveRules struct{ Reply func(error) }

func (ev *LeaveRules) refuse(err error) { ev.Reply(err) }

func (ev *LeaveRules) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.rules().KeepOnly(now, nil, fx)
	replyError(ev.Reply, nil, fx)
}
