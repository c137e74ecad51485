package endpoint

import (
	"errors"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

var errValues = errors.New("endpoint: the last values cannot be read")

// fail notes that a value of the message cannot be stored. A nil error changes nothing.
func (e *Effects) fail(err error) {
	if e.Failed == nil {
		e.Failed = err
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
	fx.notice(ReportFailed, e.name(), failed.Error())
}

// reload reads a failed endpoint anew, for a caller that has kept it. If that fails too, it
// refuses the event and returns false.
func (e *Endpoint) reload(ev Event, fx *Effects) bool {
	stored, err := LoadFrom(e.shard, e.id)
	if err != nil {
		fx.fail(err)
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
			delete(s.lostRests, e.id)
		}
	}
	if e.notified(now, i, m, unprompted, fx); s.backlogs > backlogs {
		e.lastBacklog().stored = stored
		return
	}
	stored(now, fx)
}
