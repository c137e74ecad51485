package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/intake"
	"dormouse/actors/replacement"
	"dormouse/codec/coap"
	"dormouse/internal/domain/diary"
)

// ErrSuspended says that the device, or its tenant, is suspended.
var ErrSuspended = errors.New("the device or its tenant is suspended")

// Suspend refuses the device until it is resumed: its session ends, its requests are
// answered 4.03, and nothing is asked of it. What is known of it stays, and operations
// wait.
type Suspend struct {
	Suspended bool // false: resume
	Reply     func(error)

	IsForDeletion bool // the device is a gateway whose end devices are about to be deleted
}

func (ev *Suspend) handle(e *Endpoint, now time.Time, fx *Effects) { e.suspend(now, ev, fx) }
func (ev *Suspend) refuse(err error)                               { ev.Reply(err) }

func (e *Endpoint) suspend(now time.Time, ev *Suspend, fx *Effects) {
	switch {
	case !e.known:
		replyError(ev.Reply, ErrNotFound, fx)
		return
	case !ev.Suspended && isReplaced(e):
		replyError(ev.Reply, replacement.ErrReplaced, fx)
		return
	}
	e.noteCauseOfSuspension(ev, fx)
	setSuspended(e, now, ev.Suspended, fx)
	replyError(ev.Reply, nil, fx)
}

// setSuspended suspends or resumes the device. An end device is suspended only when it is replaced. It then gets no
// more requests, but the connection is its gateway's, and stays open.
func setSuspended(e *Endpoint, now time.Time, suspended bool, fx *Effects) {
	if e.at.Suspended == suspended {
		return
	}
	e.objectChanged()
	change := diary.Resumption
	if suspended {
		change = diary.Suspension
	}
	e.CountInDiary(now, change, fx)
	if e.at.Gateway != 0 {
		e.at.Suspended, e.saveContact = suspended, true
		return
	}
	if suspended {
		e.interrupt(now, fx)
		e.conn().Close(now, "the device is suspended", fx)
	}
	e.at.Suspended, e.at.Asleep, e.saveContact = suspended, true, true // resumed, it is asked nothing before it speaks
	e.gateway().ReachabilityChanged(now, fx)
	e.gateway().MessagesRejected(now)
}

// Suspended reports that the device or its tenant is. The tenant is read where any is
// suspended at all.
func (e *Endpoint) Suspended() bool {
	if e.at.Suspended {
		return true
	}
	if e.shard.Env.Suspended == nil {
		return false
	}
	tenants := e.shard.Env.Suspended()
	if len(tenants) == 0 {
		return false
	}
	tenant, err := e.tenant()
	return err == nil && tenants[tenant]
}

// forbid answers a message of a device that is suspended. Nothing is kept of it.
func (e *Endpoint) forbid(d *Datagram, fx *Effects) {
	request := d.Message.Code.IsRequest()
	if request {
		var reply coap.Message
		intake.Answer(&d.Message, coap.Forbidden, &reply)
		e.transmit(d.Path, &reply, fx)
	}
	fx.AddNotice(SuspendedRefused, e.name(), d.Path.Peer.String())
	if request {
		e.describeRefusal(d, "", fx)
	}
}
