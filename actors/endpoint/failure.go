package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/codec/ids"
)

var errValues = errors.New("endpoint: the last values cannot be read")

// Transact atomically runs handle, which adds the effects of ev to fx. If a read from the store fails meanwhile, or a
// value cannot be stored, fx writes and sends nothing, and fx.Failed holds the reason. Handle uses Transact, as does
// any caller that adds its own effects to an event. Calls may be nested.
func (e *Endpoint) Transact(ev Event, fx *Effects, handle func()) {
	if e.failed && !e.reload(ev, fx) {
		return
	}
	s := e.shard
	outer := e.shard.effects
	s.effects = fx
	defer func() { s.effects = outer }() // also after a panic
	if outer == fx {                     // the outermost call deals with a failure
		handle()
		return
	}
	if effects.Run(fx, handle) {
		// The event may have stopped before it added its reply, or in the middle of what its replies rely on.
		s.ForgetLost(fx.Failed)
		fx.Replies = []func(error){ev.refuse}
	}
	if fx.Failed != nil {
		e.discardEffects(fx)
	}
}

// discardEffects cancels all effects of a failed event, and passes the error to the event's callers. The device gets
// no acknowledgement and nothing about its message is stored, so a retransmission is not mistaken for a duplicate or
// for an outdated notification.
func (e *Endpoint) discardEffects(fx *Effects) {
	failed := fx.Failed
	replies := fx.Replies
	fx.Replies = nil
	fx.Reset()
	fx.Failed = failed
	e.failed = true
	for _, reply := range replies {
		fx.Replies = append(fx.Replies, func(error) { reply(failed) })
	}
	fx.AddNotice(ReportFailed, e.name(), failed.Error())
}

// reload loads a failed endpoint from the store again, for a caller that has kept it in memory. If that also fails,
// reload rejects the event and returns false.
func (e *Endpoint) reload(ev Event, fx *Effects) bool {
	stored, err := LoadFrom(e.shard, e.id)
	if err != nil {
		fx.Fail(err)
		ev.refuse(err)
		return false
	}
	e.Left()
	*e = *stored
	return true
}

// maxLostRests limits how many block-wise notifications a shard remembers as received but not yet stored
// (Shard.lostRests).
const maxLostRests = 4096

// storeRest stores a notification that was transferred block-wise. Its first block has been acknowledged, so the
// device will not send the notification again. The shard therefore remembers the observation until the values are
// stored, even if the endpoint fails in the meantime.
func (e *Endpoint) storeRest(now time.Time, i int, end agenda.End, unprompted bool, fx *Effects) {
	s := e.shard
	backlogs := e.shard.backlogs
	if s.lostRests == nil {
		s.lostRests = map[ids.Endpoint]ids.Token{}
	}
	if len(s.lostRests) < maxLostRests {
		s.lostRests[e.id] = e.reg().Observations[i].Token
	}
	token := e.reg().Observations[i].Token
	stored := func(_ time.Time, fx *Effects) {
		if fx.Failed == nil {
			e.forgetLostRest(fx)
			e.rests().noteStored(token)
		}
	}
	e.notified(now, i, &end.Response, unprompted, end.Delivery, fx)
	if s.backlogs > backlogs {
		e.lastBacklog().stored = stored
		return
	}
	stored(now, fx)
}

// forgetLostRest removes the endpoint from Shard.lostRests, the set of block-wise notifications that were received but
// not stored. The removal is undone if the current event fails.
func (e *Endpoint) forgetLostRest(fx *Effects) {
	lostRests := e.shard.lostRests
	id := e.id
	token, lost := lostRests[id]
	if !lost {
		return
	}
	delete(lostRests, id)
	effects.UndoOnFailure(func() { lostRests[id] = token }, fx)
}
