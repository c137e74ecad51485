package gatewaywork

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// check is a Read of one end device's instance of /25. The response shows that the gateway is there, and that the end
// device still has its prefix.
type check struct {
	work   Work
	member *Member
	path   lwm2m.Path
	op     *operations.Operation // the operation that waits for the result, or nil
}

// sendCheck starts a check, and reports whether its Read has been sent.
func (w Work) sendCheck(now time.Time, m *Member, op *operations.Operation, fx *agenda.Effects) bool {
	entry := w.entryAt(m.place)
	if entry.Prefix == "" {
		return false
	}
	c := check{work: w, member: m, path: gateway.Path.Child(entry.Instance), op: op}
	return w.host.Read(now, agenda.Read{Path: c.path, Resources: gateway.Resources}, c.ended, fx)
}

// ended is the ReadHandler of a check.
func (c check) ended(now time.Time, end agenda.End, response Response, fx *agenda.Effects) {
	w := c.work
	m := c.member
	if !m.device.Status().Known || end.Unheard() {
		return
	}
	triesOtherFormat := response.NoteRejectedFormat()
	if triesOtherFormat {
		return
	}
	values := response.Values(now, fx)
	instances, _ := gateway.Instances(values)
	showsDeviceID := slices.ContainsFunc(instances, func(x gateway.Instance) bool { return x.DeviceID != "" })
	switch {
	case end.Is(coap.NotFound) || w.contradictsDirectory(values):
		w.outdate(now)
		c.fail(now, c.path.String()+" reports a different end device than the last Read of /25", fx)
	case showsDeviceID && w.host.EndDeviceID(instances[0].DeviceID) == m.id:
		c.succeed(now, fx)
	default:
		c.fail(now, "the Read of "+c.path.String()+" ended with: "+end.Describe(), fx)
	}
}

// succeed lets the waiting operation send its request at once, before any other end device has a turn.
func (c check) succeed(now time.Time, fx *agenda.Effects) {
	c.member.failedChecks = 0
	if c.op != nil && !c.work.isOutdated() {
		c.member.confirmed = now
		c.work.giveTurn(now, c.member, fx)
	}
}

// fail counts a failed check, and fails the line of the waiting operation after too many of them.
func (c check) fail(now time.Time, why string, fx *agenda.Effects) {
	if c.op == nil {
		return
	}
	m := c.member
	m.failedChecks++
	if m.failedChecks >= operations.MaxSilences {
		m.failedChecks = 0
		c.work.Visit(now, m, fx, func() { m.device.FailUnconfirmed(now, c.op, why, fx) })
	}
}
