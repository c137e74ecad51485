package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/ids"
)

var errValues = errors.New("the last values cannot be read")

// Transact runs the callback `handle` so that the writes and messages that it adds to fx take effect together or not at
// all. If the callback fails, for example on a storage error, they are discarded and fx.Failed holds the reason. Calls
// may be nested.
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
	if agenda.RunHandler(fx, handle) {
		// The event may have stopped before it added its reply, or in the middle of what its replies rely on.
		s.ForgetLost(fx.Failed)
		fx.Replies = []func(error){ev.refuse}
	}
	if fx.Failed != nil {
		e.discardEffects(fx)
	}
}

// discardEffects drops the pending writes and outgoing messages of a failed event, and passes the error to the waiting
// callers. The device's message is neither acknowledged nor remembered, so its retransmission is handled as a new
// message.
func (e *Endpoint) discardEffects(fx *Effects) {
	e.shard.diaries.discard(fx)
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

// reload replaces the endpoint's in-memory state with its stored state, to recover from a failed event. If loading
// fails, it rejects ev and returns false.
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

// storeRest stores the values of a block-wise notification once all of its blocks have arrived. i is the index of the
// observation that the notification belongs to.
func (e *Endpoint) storeRest(now time.Time, i int, end agenda.End, unprompted bool, fx *Effects) {
	s := e.shard
	backlogs := e.shard.backlogs
	// The first block has been acknowledged, so the device will not send the notification again. The shard therefore
	// remembers the observation until the values are stored, even if the endpoint fails in the meantime.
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

// forgetLostRest clears the shard's reminder that a block-wise notification of this device has not been stored yet. The
// reminder is put back if the current event fails.
func (e *Endpoint) forgetLostRest(fx *Effects) {
	lostRests := e.shard.lostRests
	id := e.id
	token, lost := lostRests[id]
	if !lost {
		return
	}
	delete(lostRests, id)
	agenda.UndoOnFailure(func() { lostRests[id] = token }, fx)
}
