package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
)

// observeHost gives package observework, which manages a device's observations, access to the device's state. It
// implements observework.Host, where the methods are documented.
type observeHost struct{ hostBase }

func (h observeHost) work() observework.Work { return observework.New(h) }

func (e *Endpoint) observer() observework.Work { return observeHost{hostBase{e}}.work() }

func (h observeHost) RefreshStatus()             { h.e.summarize() }
func (h observeHost) Marks() *[]observe.Mark     { return &h.e.at.Marks }
func (h observeHost) MarksChanged()              { h.e.saveContact = true }
func (h observeHost) Record() observework.Record { return h.e.reg().observeRecord() }
func (h observeHost) RecordChanged()             { h.e.saveRegistration = true }

func (h observeHost) Status() observework.Status {
	c := &h.e.at
	return observework.Status{
		Registered: c.Registered, HasPending: c.Restore, Asleep: c.Asleep, IsEndDevice: c.Gateway != 0,
		RecordChanged: h.e.saveRegistration, LastContact: c.LastContact, Serving: h.e.shard.resumed,
		IsOnStream: c.Path.IsStream(),
	}
}

func (h observeHost) Learned() (*observework.AutoHistory, *observe.RenewalDefaults) {
	l := h.e.reg().learn()
	return &l.observe, &l.defaultPeriods
}

func (h observeHost) IsDiskFull() bool { return h.e.shard.Env.Full() }
func (h observeHost) Suspended() bool  { return h.e.Suspended() }

func (h observeHost) Reach(now time.Time) observework.Reach {
	c, settings := &h.e.connOwner().at, h.e.shard.Env.Settings()
	reach := observework.Reach{
		Awake: h.e.awake(now), AlwaysOnline: c.online(settings), Heard: c.LastContact, Window: c.awakeFor(settings),
	}
	if c.isListening(settings) {
		reach.Pacer = &h.e.shard.renewals
	}
	return reach
}

func (h observeHost) Targets(now time.Time, fx *Effects) (marked []devicetype.Marked, extra []lwm2m.Path) {
	e := h.e
	marked = markedResources(e, now, fx)
	if j := e.firmware().Job(); j != nil && j.Observes() {
		extra = j.Observed()
	}
	if e.isGateway() && e.lists(gateway.Object) {
		extra = append(extra, gateway.Path)
	}
	return marked, extra
}

func (h observeHost) ConfiguredPeriods() observework.Periods {
	configuration, err := h.e.provisioned()
	if err != nil {
		return observework.Periods{}
	}
	return configuredPeriods(configuration)
}

func (h observeHost) RecordAlarms(now time.Time, alarms []devicetype.MappedAlarm, fx *Effects) error {
	return h.e.record(now, &devicetype.MappingResult{Alarms: alarms}, fx)
}

func (h observeHost) Device(now time.Time) *command.Device { return h.e.device(now) }
func (h observeHost) RandomToken() ids.Token               { return h.e.randomToken() }
func (h observeHost) NewToken() ids.Token                  { return h.e.token(h.e.newToken()) }

func (h observeHost) Send(now time.Time, r exchange.Request, token ids.Token, task observework.Task, fx *Effects) {
	r.Token = h.e.onWire(token)
	h.e.ask(now, &observeRequest{outgoing{request: r}, task}, fx)
}

func (h observeHost) Read(now time.Time, p lwm2m.Path, task observework.Task, fx *Effects) bool {
	t := &observeRead{task: task}
	isPrepared := t.prepare(h.e, now, agenda.Read{Path: p})
	if isPrepared {
		h.e.ask(now, t, fx)
	}
	return isPrepared
}

func (h observeHost) InFlight() (observework.Task, time.Time) {
	if t, ok := h.e.task.(*observeRequest); ok {
		return t.task, t.since
	}
	return nil, time.Time{}
}

func (h observeHost) StoreResponse(now time.Time, i int, response *coap.Message, via agenda.Delivery, fx *Effects) {
	h.e.notified(now, i, response, false, via, fx)
}

func (h observeHost) ValueRefused(paths []lwm2m.Path, code coap.Code, fx *Effects) {
	h.e.refusedValue(paths, code, fx)
}

func (h observeHost) DropBlocks(now time.Time, i int) { h.e.rests().abandon(now, i) }
func (h observeHost) Removed(i int)                   { h.e.rests().shiftIndexes(i) }

// observeRequest is an outstanding CoAP request that manages an observation, such as an Observe. It forwards the
// outcome to the task that asked for the request.
type observeRequest struct {
	outgoing
	task observework.Task
}

func (t *observeRequest) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	t.reportLostResponse(e, now, end)
	t.task.Answered(e.observer(), now, end, fx)
}

func (t *observeRequest) stopped(e *Endpoint, now time.Time, end agenda.End) {
	t.reportLostResponse(e, now, end)
	t.task.Stopped(e.observer(), now, end)
}

// reportLostResponse raises an alarm if the block-wise response to an Observe has broken off. That response is the
// observation's first notification, and the device may have a newer value by the time the Observe is repeated.
func (t *observeRequest) reportLostResponse(e *Endpoint, now time.Time, end agenda.End) {
	if !t.isPartial || t.request.Observe != exchange.RegisterObserve || end.Succeeded() {
		return
	}
	if i := e.reg().Observations.ByToken(t.request.Token); i >= 0 {
		e.reportLostPayload(now, e.reg().Observations[i].Paths, e.shard.effects)
	}
}

// observeRead is an outstanding Read request that was sent to help manage a device's observations. It forwards the
// outcome to the task that asked for the Read.
type observeRead struct {
	ownRead
	task observework.Task
}

func (t *observeRead) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	t.task.Answered(e.observer(), now, end, fx)
}

func (t *observeRead) stopped(e *Endpoint, now time.Time, end agenda.End) {
	t.task.Stopped(e.observer(), now, end)
}

// noteHint marks the device's observations as possibly lost for the reason in hint, so that the server can renew them.
// It affects only observations that were last confirmed before the given cutoff. For a gateway, it also covers the
// devices behind it.
func noteHint(e *Endpoint, now time.Time, hint observe.RenewalHint, before time.Time, fx *Effects) {
	if !e.known || !e.at.Registered {
		return
	}
	e.gateway().VisitAll(now, fx, func(m *gatewaywork.Member) { noteHint(endpointOf(m.Device()), now, hint, before, fx) })
	e.observer().NoteHint(now, hint, before)
}

// noteFullHandshake marks all of the device's observations as possibly lost, because a full handshake can mean that the
// device has restarted.
func noteFullHandshake(e *Endpoint, now time.Time, fx *Effects) {
	// The extra nanosecond includes observations that were confirmed at this very instant.
	noteHint(e, now, observe.HandshakeHint, now.Add(time.Nanosecond), fx)
}

// noteServerRestart marks the device's observations as possibly lost if this is its first contact since a server
// restart or failover. The parameter heard is the time of the device's previous contact.
func noteServerRestart(e *Endpoint, now, heard time.Time, fx *Effects) {
	if len(e.at.Marks) == 0 || !e.at.Secured || !e.at.LastContact.After(heard) {
		return
	}
	// A restart means that this node has begun to serve the shard, or that the node to which the device sends has
	// started.
	restarted := e.shard.resumed
	if upSince := e.shard.Env.NodeUpSince; upSince != nil {
		restarted = timing.Max(restarted, upSince(e.at.Path.Node))
	}
	// Only a device that has resumed its session or has a Connection ID is affected. Any other reconnects with a full
	// handshake or a Register, which are handled elsewhere.
	if heard.Before(restarted) && !restarted.After(now) && (e.isSilentSinceHandshake || e.conn().Peer().CanRoam) {
		noteHint(e, now, observe.RestartHint, restarted, fx)
	}
}
