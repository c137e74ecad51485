package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/work/observework"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// restWork fetches the remaining blocks of notifications that use block-wise transfer.
type restWork struct{ adapter }

func (e *Endpoint) rests() restWork { return restWork{adapter{Endpoint: e}} }

func (e restWork) fetches() []fetch {
	if e.own.rest == nil {
		return nil
	}
	return *e.own.rest
}

func (e restWork) any() bool                { return len(e.fetches()) > 0 }
func (e restWork) Due(time.Time) agenda.Due { return agenda.WhenAwake.If(e.any()) }
func (e restWork) add(f fetch)              { e.own.rest = new(append(e.fetches(), f)) }
func (e restWork) addFirst(f fetch)         { e.own.rest = new(slices.Insert(e.fetches(), 0, f)) }
func (e restWork) forget()                  { e.own.rest = nil }

// restTask requests the remaining blocks of a notification, or reads the whole value again instead.
type restTask struct {
	outgoing
	token ids.Token // the token of the observation
}

// Next requests the blocks that follow the first block of a notification, with a new token and without the Observe
// option (RFC 7959 section 3.4). Some clients silently ignore such a request, so the server sends it only once and
// then reads the whole value.
func (e restWork) Next(now time.Time, fx *Effects) bool {
	if len(e.fetches()) == 0 {
		return false
	}
	f := e.fetches()[0]
	e.own.rest = new(slices.Delete(e.fetches(), 0, 1))
	o := &e.reg().Observations[f.observation]
	t := &restTask{outgoing{first: f.first}, o.Token}
	format := o.Format
	if f.first != nil && f.first.ContentFormat() != lwm2m.FormatNone {
		format = f.first.ContentFormat()
	}
	request, err := observework.Request(o, format, e.device(now))
	if err != nil {
		fx.AddNotice(NotificationBad, e.name(), err.Error())
		return true
	}
	t.request = request
	if !e.reg().observeRecord().TakesObserveQuery() {
		t.request.Queries = nil
	}
	t.request.Observe, t.request.Once = exchange.NoObserve, f.first != nil
	t.request.Token = e.newToken()
	e.ask(now, t, fx)
	return true
}

// smallestBlock is the smallest block size in bytes (RFC 7959). A value that fits into it cannot be the value that the
// device began to send in blocks.
const smallestBlock = 16

func (t *restTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	i := e.reg().Observations.ByToken(t.token[:])
	if i >= 0 && t.first == nil && (!end.Succeeded() || len(end.Response.Payload) <= smallestBlock) {
		e.reportLostPayload(now, e.reg().Observations[i].Paths, fx)
	}
	switch {
	case i < 0:
	case !end.Succeeded():
		fx.AddNotice(NotificationBad, e.name(),
			"the remaining blocks of the notification were not received: "+end.Describe())
		if t.first != nil {
			if end.Lost() {
				e.reg().Restless, e.saveRegistration = true, true
			}
			e.rests().addFirst(fetch{observation: i})
		}
	default:
		e.storeRest(now, i, end, t.first != nil, fx)
	}
}

// addLost schedules another read of a notification that storeRest could not store.
func (e restWork) addLost(fx *Effects) {
	token, lost := e.shard.lostRests[e.id]
	if !lost {
		return
	}
	e.forgetLostRest(fx)
	if !e.known || !e.at.Registered {
		return
	}
	if i := e.reg().Observations.ByToken(token[:]); i >= 0 {
		e.add(fetch{observation: i})
	}
}

// drop stops fetching the remaining blocks for observation i, because a newer notification has arrived.
func (e restWork) drop(now time.Time, i int) {
	if e.any() {
		*e.own.rest = slices.DeleteFunc(e.fetches(), func(f fetch) bool { return f.observation == i })
	}
	if t, ok := e.task.(*restTask); ok && t.token == e.reg().Observations[i].Token {
		e.stop(now, agenda.Withdrawn)
	}
}

// shiftIndexes adjusts the observation indexes of the pending fetches after an observation has been removed.
func (e restWork) shiftIndexes(dropped int) {
	for k := range e.fetches() {
		if e.fetches()[k].observation > dropped {
			e.fetches()[k].observation--
		}
	}
}
