package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// ownRead is embedded in tasks that send a Read on the server's own initiative, rather than for a user.
type ownRead struct {
	outgoing
	agenda.Read
	split *splitRead // nil unless the response was too large for the device
}

// readRequest builds a Read of p. It chooses the content format in the same way as for a user's Read.
func (e *Endpoint) readRequest(now time.Time, p lwm2m.Path) (exchange.Request, error) {
	line := command.Line{Verb: command.Read, Paths: []lwm2m.Path{p}, Format: lwm2m.FormatNone, Depth: -1}
	return line.Request(e.device(now))
}

// prepare initializes t for the Read r and builds its request. It returns false if the Read cannot be sent because no
// usable content format is left.
func (t *ownRead) prepare(e *Endpoint, now time.Time, r agenda.Read) bool {
	*t = ownRead{outgoing: outgoing{idle: r.Idle}, Read: r}
	return t.prepareRequest(e, now, r.Path)
}

// prepareRequest sets t.request to a Read of path p with a new token, and reports whether it succeeded. For a
// low-priority Read, it fails rather than use a content format that the device has rejected.
func (t *ownRead) prepareRequest(e *Endpoint, now time.Time, p lwm2m.Path) bool {
	request, err := e.readRequest(now, p)
	if err != nil || t.Idle && slices.Contains(e.reg().Refused, request.Accept) {
		return false
	}
	request.Token = e.newToken()
	t.request = request
	return true
}

// take returns the valid values in the response to the Read, and also stores them if t.Stores is set. The result
// otherFormat is true if the device has rejected the content format and the Read should be retried in another one.
func (t *ownRead) take(
	e *Endpoint, now time.Time, end agenda.End, fx *Effects,
) (values []lwm2m.Node, otherFormat bool) {
	if !end.Succeeded() {
		return nil, t.Stores && end.Answered() && e.refusedFormat(t.request.Accept, end.Response.Code)
	}
	values, fault := t.decode(e, end)
	if fault != nil {
		fx.AddNotice(ReportFailed, e.name(), t.Path.String()+": "+fault.Error())
	}
	if t.Stores {
		from := readOf(t.Path).askedByServer()
		from.paths = t.covered()
		from.via = end.Delivery
		from.isIdle = t.Idle
		e.store(now, slices.Clone(values), from, fx)
	}
	return values, false
}

// decode returns the values of a successful Read. If fault is not nil, some or all values are missing.
func (t *ownRead) decode(e *Endpoint, end agenda.End) (values []lwm2m.Node, fault error) {
	if t.split != nil {
		lwm2m.SortNodes(t.split.Values)
		return t.split.Values, t.split.fault
	}
	return t.decodeLeniently(e, t.Path, &end.Response)
}

// covered returns the paths for which a successful Read has returned all values.
func (t *ownRead) covered() []lwm2m.Path {
	if t.split != nil {
		return t.split.Covered
	}
	return []lwm2m.Path{t.Path}
}

// decodeLeniently decodes m, the response to a Read of p, and skips values of the wrong type. It can return both the
// valid values and an error that describes an invalid one.
func (t *ownRead) decodeLeniently(e *Endpoint, p lwm2m.Path, m *coap.Message) (values []lwm2m.Node, fault error) {
	reader := e.reader(t.request.Accept)
	paths := []lwm2m.Path{p}
	values, _, fault = reader.Decode(paths, m)
	if fault != nil {
		reader.Types = nodes.Lenient{Types: reader.Types}
		values, _, _ = reader.Decode(paths, m) // an error gives no values
	}
	return slices.DeleteFunc(values, isUnreadable), fault
}

// giveWayAfter is how long an unanswered low-priority Read may delay more urgent requests before it is cancelled.
// Devices usually respond within this time.
const giveWayAfter = exchange.DefaultAckTimeout

// idlePatience is how long the server waits for the response to a low-priority Read after the device has acknowledged
// the request.
const idlePatience = 10 * time.Second

// giveWay cancels an unanswered low-priority Read once it has delayed more urgent work, such as a user's command, for
// too long.
func (e *Endpoint) giveWay(now time.Time) {
	switch at := e.givesWay(); {
	case at.IsZero() || now.Before(at):
	case e.rests().any() || e.untried(now) != nil || e.gateway().IsAwaited():
		e.stop(now, agenda.Yielded)
	default:
		e.task.out().stays = true
	}
}

// givesWay returns the time at which the low-priority Read in flight should be cancelled in favor of more urgent work.
// It returns the zero time if there is no such Read or no such work.
func (e *Endpoint) givesWay() (at time.Time) {
	if e.task != nil && e.task.out().idle && !e.task.out().stays &&
		(e.at.Active > 0 || e.rests().any() || e.at.AsGateway == gatewayRole(agenda.Awaited)) {
		at = e.task.out().since.Add(giveWayAfter)
	}
	return at
}
