package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// restWork fetches the remaining blocks of block-wise CoAP notifications. The first block has already been
// acknowledged, so every notification must be either stored or reported as lost.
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

// begin schedules a request for the remaining blocks of a notification whose first block is m. The index i identifies
// the observation.
func (e restWork) begin(i int, m *coap.Message) {
	f := fetch{observation: i, digest: observe.DigestOf(m.Payload)}
	if !e.reg().Restless {
		f.first = m.Clone()
	}
	e.add(f)
	e.observer().SetIncomplete(i, f.digest)
}

func (e restWork) isWaiting(i int) bool {
	return slices.ContainsFunc(e.fetches(), func(f fetch) bool { return f.observation == i })
}

func (e restWork) isInFlight(i int) bool {
	t, ok := e.task.(*restTask)
	return ok && t.token == e.reg().Observations[i].Token
}

// recall schedules a Read of the whole value if observation i has an incomplete block-wise notification that is no
// longer being fetched. This happens after a server restart or a change of the Raft leader.
func (e restWork) recall(i int) {
	if i < len(e.at.Marks) && e.at.Marks[i].Incomplete != 0 && e.backlog == nil && !e.isWaiting(i) && !e.isInFlight(i) {
		e.add(fetch{observation: i, digest: e.at.Marks[i].Incomplete})
	}
}

// recallAll schedules a Read for each block-wise notification that was left incomplete by a restart or a change of
// leader. It does nothing while the device is asleep.
func (e restWork) recallAll(now time.Time) {
	for i := range e.at.Marks {
		if e.at.Marks[i].Incomplete != 0 && e.awake(now) {
			e.recall(i)
		}
	}
}

// restTask requests the remaining blocks of a notification, or reads the whole value again instead.
type restTask struct {
	outgoing
	token  ids.Token // the token of the observation
	digest observe.BlockDigest
}

// Next sends the request for the remaining blocks of the next incomplete notification. It returns false if no
// notification is waiting.
func (e restWork) Next(now time.Time, fx *Effects) bool {
	if len(e.fetches()) == 0 {
		return false
	}
	f := e.fetches()[0]
	o := &e.reg().Observations[f.observation]
	t := &restTask{outgoing{first: f.first}, o.Token, f.digest}
	format := o.Format
	if f.first != nil && f.first.ContentFormat() != lwm2m.FormatNone {
		format = f.first.ContentFormat()
	}
	request, err := observework.Request(o, format, e.device(now))
	if err != nil {
		fx.AddNotice(NotificationBad, e.name(), err.Error())
		e.abandon(now, f.observation)
		return true
	}
	e.own.rest = new(slices.Delete(e.fetches(), 0, 1))
	t.request = request
	if !e.reg().observeRecord().TakesObserveQuery() {
		t.request.Queries = nil
	}
	// The request has a new token and no Observe option (RFC 7959 section 3.4). Some clients silently ignore such a
	// request, so the server sends it only once and then reads the whole value.
	t.request.Observe = exchange.NoObserve
	t.request.Once = f.first != nil
	t.request.Token = e.newToken()
	e.ask(now, t, fx)
	return true
}

func (t *restTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	i := e.reg().Observations.ByToken(t.token[:])
	switch {
	case i < 0:
	case end.Succeeded():
		if !t.digest.Begins(end.Response.Payload) { // the device has delivered a newer value instead
			e.reportLostPayload(now, e.reg().Observations[i].Paths, fx)
		}
		e.storeRest(now, i, end, t.first != nil, fx)
	default:
		fx.AddNotice(NotificationBad, e.name(),
			"the remaining blocks of the notification were not received: "+end.Describe())
		e.rests().addFirst(fetch{observation: i, digest: t.digest})
		if t.first == nil {
			e.rests().abandon(now, i)
		} else if end.Lost() {
			e.reg().Restless = true
			e.saveRegistration = true
		}
	}
}

// stopped handles an interrupted request for the remaining blocks of a notification. If the observation still exists,
// it puts a Read of the whole value at the front of the queue of fetches.
func (t *restTask) stopped(e *Endpoint, _ time.Time, _ agenda.End) {
	if i := e.reg().Observations.ByToken(t.token[:]); i >= 0 {
		e.rests().addFirst(fetch{observation: i, digest: t.digest})
	}
}

// noteStored marks the block-wise notification of the observation with the given token as complete, after its values
// have been stored. It does nothing if a newer notification of that observation is waiting to be fetched.
func (e restWork) noteStored(token ids.Token) {
	if i := e.reg().Observations.ByToken(token[:]); i >= 0 && !e.isWaiting(i) {
		e.observer().SetIncomplete(i, 0)
	}
}

// addLost schedules a new Read if one of the device's block-wise notifications was received completely but could not be
// stored.
func (e restWork) addLost(fx *Effects) {
	token, lost := e.shard.lostRests[e.id]
	if !lost {
		return
	}
	e.forgetLostRest(fx)
	if !e.known || !e.at.Registered {
		return
	}
	if i := e.reg().Observations.ByToken(token[:]); i >= 0 && !e.isWaiting(i) {
		e.add(fetch{observation: i})
	}
}

// abandon stops fetching the incomplete block-wise notification of observation i, and raises an alarm about the lost
// data. It does nothing if there is no such notification.
func (e restWork) abandon(now time.Time, i int) {
	if e.isInFlight(i) {
		e.stop(now, agenda.Withdrawn)
	}
	e.recall(i)
	if !e.isWaiting(i) {
		return
	}
	*e.own.rest = slices.DeleteFunc(e.fetches(), func(f fetch) bool { return f.observation == i })
	e.observer().SetIncomplete(i, 0)
	e.reportLostPayload(now, e.reg().Observations[i].Paths, e.shard.effects)
}

// abandonAll gives up all incomplete block-wise notifications of the device, and reports them as lost. It is called
// when the observations end because the registration or the connection has ended.
func (e restWork) abandonAll(now time.Time) {
	for i := range e.reg().Observations {
		e.abandon(now, i)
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
