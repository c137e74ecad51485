package endpoint

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/keyring"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/provision"
)

// keyDelivery implements the "deliverkeys" command, which asks a device to bootstrap so that it receives its new keys.
// The request is an Execute of the Bootstrap-Request Trigger resource. The operation then stays queued until the
// delivery has succeeded or failed.
type keyDelivery struct{ e *Endpoint }

func deliversKeys(op *operations.Operation) bool { return command.IsKeyDelivery(op.Text) }

// check returns an error if no key can be delivered to the device. Delivery requires a new pre-shared key and a device
// that is able to bootstrap.
func (k keyDelivery) check() error {
	keys := k.e.keys()
	r := keys.Ring
	switch {
	case !keys.HasKey:
		return errors.New("the device has no pre-shared key")
	case r.IsZero(), !keys.HasServerKey && len(r.Bootstrap.Older) == 0:
		return errors.New("the device has no new key; use dormouse credentials rotate")
	case !r.CanDeliver():
		return errors.New("the device does not use bootstrap, so no key can be delivered to it")
	}
	return nil
}

func (k keyDelivery) change(fx *Effects, change func(*keyring.Delivery)) {
	k.e.ChangeKeyRing(func(r *keyring.Ring) { change(&r.Delivery) }, fx)
}

// created resets the count of bootstrap requests if the new operation op is a key delivery, so that op gets the full
// number of attempts.
func (k keyDelivery) created(op *operations.Operation, fx *Effects) {
	if deliversKeys(op) {
		k.change(fx, func(d *keyring.Delivery) { *d = keyring.Delivery{HasBegun: d.HasBegun} })
	}
}

func (k keyDelivery) nextStep() keyring.Step {
	r := k.e.keys().Ring
	return r.NextStep(k.e.at.LastContact, k.e.at.Count)
}

// holds reports whether op is a key delivery that must not send a request now, for example because the device may still
// be bootstrapping, or because no backup contains its keys. Later operations may run in the meantime.
func (k keyDelivery) holds(op *operations.Operation) bool {
	return deliversKeys(op) && k.nextStep() != keyring.Ask || k.awaitsBackup(op)
}

func (k keyDelivery) awaitsBackup(op *operations.Operation) bool {
	if !deliversKeys(op) {
		return false
	}
	r := k.e.KeyRing()
	return k.e.shard.Env.AwaitsBackup(&r)
}

// backupPoll is how often the server checks for the backup that a listening device's keys wait for.
const backupPoll = 15 * time.Second

// armForBackup sets the timer of a device that is always listening, because no event announces a backup.
func (k keyDelivery) armForBackup(now time.Time, fx *Effects) {
	if slices.ContainsFunc(k.e.activeOperations(), k.awaitsBackup) {
		k.e.armFor(now, now.Add(backupPoll), fx)
	}
}

// AwaitsBackup reports whether the keys of a device wait for a successful backup.
func (e *Env) AwaitsBackup(r *keyring.Ring) bool { return r.AwaitsBackup(e.lastBackupBegan) }

func (e *Env) lastBackupBegan() time.Time {
	if e.LastBackupBegan == nil {
		return time.Time{}
	}
	return e.LastBackupBegan()
}

// prepare points the command at the device's Bootstrap-Request Trigger resource, and records that the key delivery has
// begun. It must be called before the command is sent.
func (k keyDelivery) prepare(line *command.Line, fx *Effects) {
	line.Paths = []lwm2m.Path{command.BootstrapTrigger(k.serverInstance())}
	k.change(fx, func(d *keyring.Delivery) { d.HasBegun = true })
}

// serverInstance returns the ID of the instance of the LwM2M Server object that represents this server on the device.
// If no instance is known to have this server's Short Server ID, it returns the first instance, or 0 if there is none.
func (k keyDelivery) serverInstance() uint16 {
	const serverObject, shortIDResource = 1, 0
	var shortID uint16 = provision.DefaultShortServerID
	configuration, _ := k.e.provisioned() // a failed read fails the event
	if configuration != nil {
		shortID = configuration.Device.ShortServerID.Or(shortID)
	}
	var instances []uint16
	for _, o := range k.e.reg().Objects.Objects {
		if o.Path.Object() != serverObject || !o.Path.IsInstance() {
			continue
		}
		value, _ := k.e.lastValue(o.Path.Child(shortIDResource))
		if value.Equal(lwm2m.Integer(int64(shortID))) {
			return o.Path.Instance()
		}
		instances = append(instances, o.Path.Instance())
	}
	if len(instances) == 0 {
		return 0
	}
	return instances[0]
}

// answered handles the device's response m to a request to bootstrap. If the device refuses, the operation fails.
// Otherwise the operation returns to the queue to wait for the outcome of the bootstrap.
func (k keyDelivery) answered(now time.Time, t *lineTask, m *coap.Message, fx *Effects) {
	if !m.Code.IsSuccess() {
		k.change(fx, func(d *keyring.Delivery) { d.IsRefused = true })
		k.e.answerLine(now, t, t.line.Result(t.device, m), fx)
		return
	}
	k.change(fx, func(d *keyring.Delivery) { d.Accepted(now, k.e.at.Count) })
	k.e.campaigns().AwaitRestart(now, t.op)
	t.op.Attempt = operations.Attempt{}
	k.e.setStatus(now, t.op, operations.Pending, fx)
	k.e.putOperation(t.op, fx)
}

// follow completes the queued key delivery operations once the delivery has succeeded or failed. It may be called only
// after the device has sent a message in its current session.
func (k keyDelivery) follow(now time.Time, fx *Effects) {
	e := k.e
	for e.at.Registered && !e.at.Asleep && e.at.hasWayBack() {
		i := slices.IndexFunc(e.activeOperations(), deliversKeys)
		if i < 0 {
			return
		}
		step := k.nextStep()
		if step != keyring.Succeed && step != keyring.Fail {
			return
		}
		op := e.queue[i]
		t := &lineTask{op: op, line: e.lines(op)[0]}
		e.abandon(now, op)
		e.answerLine(now, t, k.result(&t.line, step), fx)
	}
}

func (k keyDelivery) result(line *command.Line, step keyring.Step) command.Result {
	keys := k.e.keys()
	r := keys.Ring
	switch {
	case r.IsZero():
		return line.Failed("the device no longer has a new pre-shared key")
	case step == keyring.Succeed && !keys.HasServerKey:
		return command.Result{Line: line.Text, OK: true, Text: "the device has accepted its new bootstrap key"}
	case step == keyring.Succeed:
		return command.Result{Line: line.Text, OK: true, Text: "the device uses its new key"}
	case r.Delivery.LacksAccount:
		return line.Failed("the new bootstrap key was not sent, because the device does not show which Security instance is its " +
			"bootstrap account; if that is instance 0, set securityInstanceOffset to 1 and send deliverkeys again")
	case r.Delivery.IsRefused && r.Server.Progress == keyring.InUse && keys.HasServerKey:
		return line.Failed("the device uses its new key, but has refused the new bootstrap key")
	case r.Delivery.IsRefused:
		return line.Failed("the device has refused its new key; its bootstrap events have the details")
	}
	return line.Failed(fmt.Sprintf("the device has agreed to bootstrap %d times, but still needs an older key", keyring.MaxRequests))
}

// left is called after op has been removed from the queue. If op was the last queued key delivery, it records that the
// server has stopped asking the device to bootstrap.
func (k keyDelivery) left(op *operations.Operation, fx *Effects) {
	if deliversKeys(op) && !slices.ContainsFunc(k.e.queue, deliversKeys) {
		k.change(fx, func(d *keyring.Delivery) { d.IsOver = true })
	}
}

func (e *Endpoint) keyDelivery() keyDelivery { return keyDelivery{e} }
