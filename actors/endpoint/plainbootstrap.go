package endpoint

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/keyring"
	"dormouse/actors/operations"
	"dormouse/codec/wire"
)

// This file connects package keyring to a device's records. The gate is stored in the device configuration.

// whyNotTriggered is the result of a request to bootstrap that the server does not send, because it would reject the bootstrap.
const whyNotTriggered = "the device was not asked to bootstrap, because plain bootstrap is closed for it; " +
	"run dormouse credentials allow-bootstrap, and send the command again"

// PermitPlainBootstrap is the event that records an operator's decision about a device's plain bootstrap.
type PermitPlainBootstrap struct {
	Permission keyring.PlainPermission
	Reply      func(error)
}

func (ev *PermitPlainBootstrap) refuse(err error) { ev.Reply(err) }

func (ev *PermitPlainBootstrap) handle(e *Endpoint, now time.Time, fx *Effects) {
	var err error
	if e.exposedConfiguration() == nil {
		err = ErrNotFound
	}
	e.changeGate(func(g *keyring.PlainGate) { g.Permit(now, ev.Permission) }, fx)
	replyError(ev.Reply, err, fx)
}

// ErrPlainBootstrapCloses is the reply to CheckPlainBootstrap if the bootstrap is closed, or open only for a limited time.
var ErrPlainBootstrapCloses = errors.New("the plain bootstrap does not stay open")

// CheckPlainBootstrap is the event that asks whether a device can bootstrap without a permission. It changes nothing.
type CheckPlainBootstrap struct{ Reply func(error) }

func (ev *CheckPlainBootstrap) refuse(err error) { ev.Reply(err) }

func (ev *CheckPlainBootstrap) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, e.checkPlainBootstrap(now), fx)
}

func (e *Endpoint) checkPlainBootstrap(now time.Time) error {
	p := e.exposedConfiguration()
	if p == nil {
		return ErrNotFound
	}
	if p.Gate.IsAlwaysOpen || e.shard.Env.Settings().PlainBootstrapAlways {
		return nil
	}
	if e.mayHaveUsedKey(p) {
		return ErrPlainBootstrapCloses
	}
	return nil
}

// mayHaveUsedKey applies keyring.PlainGate.MayBeUsed to the device's configuration p.
func (e *Endpoint) mayHaveUsedKey(p *Provision) bool {
	_, hasBootstrapped, _ := e.shard.state().Get(e.shard.ID, wire.ClassBootstrap, wire.EndpointKey(e.id), nil) // a failed read fails the event
	gate := e.gateOf(p)
	return gate.MayBeUsed(e.secretUsage(), hasBootstrapped)
}

// exposedConfiguration returns the device configuration if a plain bootstrap gives secrets to the device, and otherwise nil.
func (e *Endpoint) exposedConfiguration() *Provision {
	p, _ := e.provisioned() // a failed read fails the event
	if p == nil || !keyring.ExposesSecrets(&p.Device) {
		return nil
	}
	return p
}

// changeGate stores a change of the gate, if the device needs a gate.
func (e *Endpoint) changeGate(change func(*keyring.PlainGate), fx *Effects) {
	old := e.exposedConfiguration()
	if old == nil {
		return
	}
	before := e.gateOf(old)
	after := before
	change(&after)
	if after == before {
		return
	}
	p := *old
	p.Gate = after
	e.storeProvision(&p, fx)
}

// IsPlainBootstrapOpen reports whether a client that has not authenticated may bootstrap as this device. For delivered,
// see keyring.PlainUsage. The method must be called inside Endpoint.Transact.
func (e *Endpoint) IsPlainBootstrapOpen(now, delivered time.Time) bool {
	p := e.exposedConfiguration()
	if p == nil || e.shard.Env.Settings().PlainBootstrapAlways {
		return true
	}
	u := e.secretUsage()
	u.Delivered = delivered
	gate := e.gateOf(p)
	return gate.IsOpen(now, u)
}

// OfferSecrets records that a bootstrap may give the device its secrets from now on. For mayStayUnseen, see
// keyring.PlainGate.Offer. The method must be called inside Endpoint.Transact.
func (e *Endpoint) OfferSecrets(now time.Time, mayStayUnseen bool, fx *Effects) {
	e.changeGate(func(g *keyring.PlainGate) { g.Offer(now, e.secretUsage(), mayStayUnseen) }, fx)
}

// NoteUnseenDelivery records that secrets whose use this cluster may never see are sent at the given time. It must be
// called inside Endpoint.Transact.
func (e *Endpoint) NoteUnseenDelivery(sent time.Time, fx *Effects) {
	e.changeGate(func(g *keyring.PlainGate) { g.DeliverUnseen(sent) }, fx)
}

// NoteClosedBootstrap records that the gate has rejected a bootstrap. It must be called inside Endpoint.Transact.
func (e *Endpoint) NoteClosedBootstrap(fx *Effects) {
	e.changeGate(func(g *keyring.PlainGate) { g.WasTried = true }, fx)
}

// TriggersBootstrap reports whether a command text asks a device to bootstrap.
func TriggersBootstrap(text string) bool {
	lines, _ := command.ParseBlanked(text) // an error gives no lines
	return slices.ContainsFunc(lines, isBootstrapTrigger)
}

func isBootstrapTrigger(line command.Line) bool {
	executes := line.Verb == command.Execute || line.Verb == command.ExecuteLegacy || line.Verb == command.DeliverKeys
	return executes && len(line.Paths) > 0 && line.Paths[0].Len() == 3 && line.Paths[0] == command.BootstrapTrigger(line.Paths[0].Instance())
}

// openForTrigger is called before a request to bootstrap is sent, and reports whether the bootstrap will be served. A
// device whose bootstrap is rejected may stay offline, because it has left its LwM2M server.
func (e *Endpoint) openForTrigger(now time.Time, fx *Effects) (isServed bool) {
	if e.exposedConfiguration() == nil || e.shard.Env.Settings().PlainBootstrapAlways {
		return true
	}
	e.changeGate(func(g *keyring.PlainGate) { isServed = g.Trigger(now) }, fx)
	return isServed
}

// confirmTriggers lets the requests to bootstrap open the gate, until the last of them has left the queue.
func (e *Endpoint) confirmTriggers(fx *Effects) {
	e.changeGate(func(g *keyring.PlainGate) { g.OpensAtTrigger = true }, fx)
}

// endConfirmedTriggers is called after op has been removed from the queue.
func (e *Endpoint) endConfirmedTriggers(op *operations.Operation, fx *Effects) {
	triggers := func(op *operations.Operation) bool { return TriggersBootstrap(op.Text) }
	if triggers(op) && !slices.ContainsFunc(e.queue, triggers) {
		e.changeGate(func(g *keyring.PlainGate) { g.OpensAtTrigger = false }, fx)
	}
}
