package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/actors/replacement"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
)

// maxQueuedText bounds the commands of a device that have not ended, in bytes.
const maxQueuedText = 4 << 20

// submit creates an operation at the end of the queue. A command that cannot
// be read is refused, and nothing is kept of it.
func (e *Endpoint) submit(now time.Time, ev *Submit, fx *Effects) {
	err := e.admit(now, ev)
	if err == nil && ev.Receipt != nil {
		err = ev.Receipt.Check()
	}
	if err != nil {
		e.replyOperation(ev.Reply, nil, err, fx)
		return
	}
	e.campaigns().ClaimForUpdate(now, ev.Text, fx)
	op := e.newOperation(now, ev, fx)
	e.firmware().PlanJob(now, op, fx)
	e.replyOperation(ev.Reply, op, nil, fx)
}

// newOperation puts an operation at the end of the queue.
func (e *Endpoint) newOperation(now time.Time, ev *Submit, fx *Effects) *operations.Operation {
	op := &operations.Operation{
		ID: e.shard.nextOperation(now), Endpoint: e.id, Device: e.id.Object(),
		Status: operations.Pending, Extra: ev.Extra, Retry: ev.Retry, Updated: now, Creator: ev.Creator,
	}
	e.setCommand(op, ev.Text)
	operations.Create(&fx.Batch, e.reg().Tenant, op)
	operations.Log(&fx.Batch, e.subject(now), 0, op)
	if ev.Once != nil {
		fx.Batch.Put(wire.ClassOnce, ev.Once.Key, ev.Once.Value(uint64(op.ID)))
	}
	if ev.Receipt != nil {
		ev.Receipt.Write(&fx.Batch, op.ID)
	}
	e.queue = append(e.queue, op)
	e.at.Active = uint32(len(e.queue))
	e.saveContact = true
	e.keyDelivery().created(op, fx)
	if ev.OpensPlainBootstrap && TriggersBootstrap(op.Text) {
		e.confirmTriggers(fx)
	}
	return op
}

// admit checks the command, as far as that can be judged before it is sent, and the
// bounds of the queue.
func (e *Endpoint) admit(now time.Time, ev *Submit) error {
	switch {
	case !e.known:
		return ErrNotFound
	case isReplaced(e):
		return replacement.ErrReplaced
	case e.shard.Env.Full():
		return ErrFull
	case !e.readQueue():
		return ErrBusy
	}
	if err := e.checkCommand(now, ev.Text); err != nil {
		return fmt.Errorf("%w: %w", ErrCommand, err)
	}
	if most := e.shard.Env.Settings().MaxQueued; len(e.queue) >= most {
		return fmt.Errorf("%w: the device has reached the limit of %d unfinished operations", ErrQueue, most)
	}
	total := len(ev.Text)
	for _, op := range e.queue {
		total += max(len(op.Text), len(op.Encrypted))
	}
	if total > maxQueuedText {
		return fmt.Errorf("%w: the device's queued commands would have %d bytes in total, but the limit is %d", ErrQueue, total, maxQueuedText)
	}
	return nil
}

func (e *Endpoint) checkCommand(now time.Time, text string) error {
	lines, err := command.Parse(text)
	if err == nil && e.at.Gateway != 0 {
		err = admitForEndDevice(lines)
	}
	if err == nil && command.IsKeyDelivery(text) {
		err = e.keyDelivery().check()
	}
	if err == nil {
		err = e.firmware().CheckLines(lines)
	}
	if err == nil {
		d := e.device(now)
		err = command.Check(lines, d)
		if err == nil {
			err = e.obeysRules(lines, d)
		}
	}
	return err
}

// replyOperation answers a caller with a copy, after the commit.
func (e *Endpoint) replyOperation(reply func(OperationView, error), op *operations.Operation, err error, fx *Effects) {
	var view OperationView
	if op != nil {
		view = *op
	}
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed != nil {
			reply(OperationView{}, failed)
			return
		}
		reply(view, err)
	})
}

func replyError(reply func(error), err error, fx *Effects) {
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed != nil {
			err = failed
		}
		reply(err)
	})
}

// setOperation lets a platform client end an operation as FAILED; all other
// changes of status are the server's.
func (e *Endpoint) setOperation(now time.Time, ev *SetOperation, fx *Effects) {
	op := e.active(ev.ID)
	status, known := operations.ParseStatus(ev.Status)
	switch {
	case !known:
		e.replyOperation(ev.Reply, nil, fmt.Errorf("%w: %q is not a valid operation status", ErrStatus, ev.Status), fx)
	case op == nil:
		e.setEnded(ev, status, fx)
	case status == op.Status:
		e.replyOperation(ev.Reply, op, nil, fx)
	case status != operations.Failed:
		e.replyOperation(ev.Reply, nil, fmt.Errorf("%w: the operation is %s, "+
			"and an API client can only change its status to FAILED", ErrStatus, op.Status), fx)
	default:
		remark, err := e.firmware().CancelOperation(now, op, isAway(e, now), fx)
		if err != nil {
			e.replyOperation(ev.Reply, nil, err, fx)
			return
		}
		e.campaigns().OperationWithdrawn(op)
		e.abandon(now, op)
		e.end(now, op, operations.Failed, cancelReason(ev.Reason)+remark, fx)
		e.replyOperation(ev.Reply, op, nil, fx)
	}
}

// cancelReason returns the failure of an operation that a person cancels. Two beginnings of a failure
// stand for codes in the records of earlier releases. Only the server writes those.
func cancelReason(given string) string {
	switch {
	case given == "":
		return "cancelled"
	case msgcode.OfFailure("", given) != "":
		return "cancelled: " + given
	}
	return given
}

// setEnded answers a change of an operation that has ended, or never was.
func (e *Endpoint) setEnded(ev *SetOperation, status operations.Status, fx *Effects) {
	op, err := e.stored(ev.ID)
	if err == nil && op.Status != status {
		err = fmt.Errorf("%w: the operation has already ended with the status %s", ErrStatus, op.Status)
	}
	e.replyOperation(ev.Reply, op, err, fx)
}

// abandon forgets the request of an operation that is under way.
func (e *Endpoint) abandon(now time.Time, op *operations.Operation) {
	if e.task != nil && e.task.operation() == op {
		e.stop(now, agenda.Withdrawn)
	}
}

// dropOperation deletes an operation whatever its status.
func (e *Endpoint) dropOperation(now time.Time, ev *DropOperation, fx *Effects) {
	if op := e.active(ev.ID); op != nil {
		e.firmware().OperationDeleted(now, op, fx)
		e.campaigns().OperationWithdrawn(op)
		e.abandon(now, op)
		e.unqueue(op.ID)
		e.keyDelivery().left(op, fx)
		e.endConfirmedTriggers(op, fx)
	} else if _, err := e.stored(ev.ID); err != nil {
		replyError(ev.Reply, err, fx)
		return
	}
	operations.Delete(&fx.Batch, e.reg().Tenant, e.id, ev.ID)
	operations.LogDeletion(&fx.Batch, e.subject(now), ev.ID)
	replyError(ev.Reply, nil, fx)
}

// sweep puts back what a crash left EXECUTING, and fails what is EXECUTING for
// too long (platform 10: starved operations), outages of the shard not counted.
func (e *Endpoint) sweep(now time.Time, fx *Effects) {
	limit := e.shard.Env.Settings().StarvedAfter
	for _, op := range slices.Clone(e.activeOperations()) {
		running := e.task != nil && e.task.operation() == op
		switch {
		case op.Status != operations.Executing, e.firmware().IsRunning(op):
		case limit > 0 && now.After(e.shard.Served.Outages.Defer(op.Updated, op.Updated.Add(limit))) && !e.keepsStarved():
			e.abandon(now, op)
			e.end(now, op, operations.Failed, "the operation made no progress for more than "+limit.String(), fx)
		case !running:
			e.putBack(now, op, fx)
		}
	}
}

func (e *Endpoint) keepsStarved() bool {
	return e.shard.Env.KeepsStarved != nil && e.shard.Env.KeepsStarved(e.reg().Tenant)
}
