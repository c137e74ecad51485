package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/agenda"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// ownRead is the part of a task that reads for the server itself.
type ownRead struct {
	outgoing
	agenda.Read
}

// readRequest chooses the format as for a user's Read.
func (e *Endpoint) readRequest(now time.Time, p lwm2m.Path) (exchange.Request, error) {
	line := command.Line{Verb: command.Read, Paths: []lwm2m.Path{p}, Format: lwm2m.FormatNone, Depth: -1}
	return line.Request(e.device(now))
}

// prepare makes the request, and reports that a format is left to ask in.
func (t *ownRead) prepare(e *Endpoint, now time.Time, r agenda.Read) bool {
	t.Read = r
	request, err := e.readRequest(now, r.Path)
	if err != nil || r.Idle && slices.Contains(e.reg().Refused, request.Accept) {
		return false
	}
	request.Token = e.newToken()
	t.outgoing = outgoing{request: request, idle: r.Idle}
	return true
}

// take returns the values of the answer, without those that are not of their type. With otherFormat,
// the device has refused the format, and the Read is worth another try.
func (t *ownRead) take(e *Endpoint, now time.Time, end agenda.End, fx *Effects) (values []lwm2m.Node, otherFormat bool) {
	if !end.Succeeded() {
		return nil, t.Stores && end.Answered() && e.refusedFormat(t.request.Accept, end.Response.Code)
	}
	reader, paths := e.reader(t.request.Accept), []lwm2m.Path{t.Path}
	values, _, err := reader.Decode(paths, &end.Response)
	if err != nil {
		fx.notice(ReportFailed, e.name(), t.Path.String()+": "+err.Error())
		reader.Types = nodes.Lenient{Types: reader.Types}
		values, _, _ = reader.Decode(paths, &end.Response) // an error gives no values
	}
	if values = slices.DeleteFunc(values, isUnreadable); t.Stores {
		e.store(now, slices.Clone(values), readOf(t.Path).askedByServer(), fx)
	}
	return values, false
}

// giveWayAfter is how long an operation waits for the answer to an idle Read: devices answer within it, as a rule.
const giveWayAfter = exchange.DefaultAckTimeout

// idlePatience is how long the answer to an idle Read may take that was acknowledged.
const idlePatience = 10 * time.Second

// giveWay stops an idle Read for an operation, or for the rest of a notification.
func (e *Endpoint) giveWay(now time.Time) {
	switch at := e.givesWay(); {
	case at.IsZero() || now.Before(at):
	case e.rests().any() || e.untried() != nil || e.gateway().isAwaitedByEndDevice():
		e.stop(agenda.Yielded)
	default:
		e.task.out().stays = true
	}
}

// givesWay is when giveWay is due, zero for never.
func (e *Endpoint) givesWay() (at time.Time) {
	if e.task != nil && e.task.out().idle && !e.task.out().stays && (e.at.Active > 0 || e.rests().any() || e.gateway().due() == agenda.Awaited) {
		at = e.task.out().since.Add(giveWayAfter)
	}
	return at
}
