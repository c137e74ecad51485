package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

var errValues = errors.New("endpoint: the last values cannot be read")

// Transact runs handle, which adds the effects of ev to fx, as all or nothing. If a read of the store
// fails meanwhile, or a value cannot be stored, fx writes and sends nothing, and its Failed says why.
// Handle uses it, and so does a caller that adds effects of its own to an event. Calls may be nested.
func (e *Endpoint) Transact(ev Event, fx *Effects, handle func()) {
	if e.failed && !e.reload(ev, fx) {
		return
	}
	s, outer := e.shard, e.shard.effects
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

// discardEffects takes back all that a failed event wanted done, and tells its callers why.
// The device gets no acknowledgement, and the store learns nothing of its message: the repeat
// is neither a duplicate nor an old notification.
func (e *Endpoint) discardEffects(fx *Effects) {
	failed, replies := fx.Failed, fx.Replies
	fx.Replies = nil
	fx.Reset()
	fx.Failed, e.failed = failed, true
	for _, reply := range replies {
		fx.Replies = append(fx.Replies, func(error) { reply(failed) })
	}
	fx.AddNotice(ReportFailed, e.name(), failed.Error())
}

// reload reads a failed endpoint anew, for a caller that has kept it. If that fails too, it
// refuses the event and returns false.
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

// maxLostRests bounds Shard.lostRests.
const maxLostRests = 4096

// storeRest stores a notification that came in blocks. Its first block is acknowledged, so the
// device will not repeat it. The shard therefore remembers the observation until the values are
// stored, also if the endpoint fails meanwhile.
func (e *Endpoint) storeRest(now time.Time, i int, m *coap.Message, unprompted bool, fx *Effects) {
	s, backlogs := e.shard, e.shard.backlogs
	if s.lostRests == nil {
		s.lostRests = map[ids.Endpoint]ids.Token{}
	}
	if len(s.lostRests) < maxLostRests {
		s.lostRests[e.id] = e.reg().Observations[i].Token
	}
	stored := func(_ time.Time, fx *Effects) {
		if fx.Failed == nil {
			e.forgetLostRest(fx)
		}
	}
	if e.notified(now, i, m, unprompted, fx); s.backlogs > backlogs {
		e.lastBacklog().stored = stored
		return
	}
	stored(now, fx)
}

// forgetLostRest takes the endpoint out of Shard.lostRests, and puts it back if the event fails after all.
func (e *Endpoint) forgetLostRest(fx *Effects) {
	lostRests, id := e.shard.lostRests, e.id
	token, lost := lostRests[id]
	if !lost {
		return
	}
	delete(lostRests, id)
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed != nil {
			lostRests[id] = token
		}
	})
}
