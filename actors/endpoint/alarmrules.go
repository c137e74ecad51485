package endpoint

import (
	"time"

	"dormouse/actors/internal/work/rulework"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/codec/wire"
	"dormouse/internal/domain/alarmrule"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/domain/decoded"
	"dormouse/internal/reading"
)

// ruleHost implements rulework.Host for an endpoint. The methods are documented on that interface.
type ruleHost struct{ hostBase }

func (h ruleHost) work() rulework.Work { return rulework.New(h, &h.e.own.rule) }

func (e *Endpoint) rules() rulework.Work { return ruleHost{hostBase{e}}.work() }

func (h ruleHost) Rules(now time.Time) *alarmrule.Set { return rulesInForce(h.e, now) }

func (h ruleHost) Device(now time.Time, fields *decoded.State, fx *Effects) rulework.Device {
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

// rulesInForce returns the alarm rules of the device's tenant. A device has none if its name has been released,
// or if it has been replaced.
func rulesInForce(e *Endpoint, now time.Time) *alarmrule.Set {
	if e.shard.Env.AlarmRules == nil || !e.at.Registered && e.reg().Released || isReplaced(e) {
		return nil
	}
	return e.shard.Env.AlarmRules(now, e.common().Tenant)
}

// markedResources returns the resources that device types and alarm rules want observed on the device.
func markedResources(e *Endpoint, now time.Time, fx *Effects) []protocol.Marked {
	marked := e.common().MarkedByTypes(e.shard.Env)
	if rules := rulesInForce(e, now); rules != nil {
		return rules.Mark(marked, judgedDevice{e: e, now: now, fx: fx})
	}
	return marked
}

// evaluateRules gives the values of a message to the alarm rules, before they become the last known values.
func evaluateRules(e *Endpoint, arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	readings := func() []alarmrule.Value {
		values := make([]alarmrule.Value, len(nodes))
		for i, n := range nodes {
			values[i] = alarmrule.Value{
				Path: n.Path, Value: n.Value, Time: timeOfReading(arrival, n.At),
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

// sameReading is the period during which an unchanged value does not count as a new reading, if the device sent it
// only because the server requested it again.
const sameReading = 10 * time.Second

// isAskedAgain reports whether n is an unchanged value that the server has requested again within sameReading. After a
// Register, for example, an Observe and a Read of the instance both return the same value.
func isAskedAgain(e *Endpoint, arrival time.Time, n *lwm2m.Node, from *origin) bool {
	if n.At != 0 || from.source != changelog.ObserveResponse && from.cause != mapping.Surveyed || !e.readValues() {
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

// LeaveRules clears the alarms of all rules, because the device is about to leave its tenant.
type LeaveRules struct{ Reply func(error) }

func (ev *LeaveRules) refuse(err error) { ev.Reply(err) }

func (ev *LeaveRules) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.rules().KeepOnly(now, nil, fx)
	replyError(ev.Reply, nil, fx)
}
