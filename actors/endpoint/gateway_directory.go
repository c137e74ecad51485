package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/codec/series"
	"dormouse/internal/domain/gateway"
)

// The alarms and the event of a gateway about its end devices.
const (
	gatewayUnreadable   = "dormouse_GatewayUnreadable"
	endDevicesRefused   = "dormouse_EndDevicesRefused"
	endDeviceValuesLost = "dormouse_EndDeviceValuesLost"
	endDeviceAssumed    = "dormouse_EndDeviceAssumed"
)

// directoryWork reads /25, unless the answer that begins its observation has done that.
type directoryWork struct{ adapter }

// relisted takes the object list of a Register or an Update, before the registration has it. Any list is
// a report of a change: a client may send the same one after two end devices have swapped.
func (e gatewayWork) relisted(now time.Time, list *link.ObjectList, restarted bool) {
	if !e.isGateway() {
		if e.at.Gateway != 0 || e.shard.Env.level() < format.Fourth || !listsGateway(list) {
			return
		}
		run := e.run() // the deletion of older records may not be committed yet
		run.directory, run.state = e.store().EmptyDirectory(), &gateway.State{Salt: uint16(e.shard.Env.Random())}
	}
	s := e.state()
	s.Relisted(gateway.Listed(e.reg().Objects.Objects), gateway.Listed(list.Objects), !restarted)
	s.Restarted = s.Restarted || restarted
	e.noteChange(now)
}

// adopt begins to serve a gateway that has registered below format level 4.
func (e gatewayWork) adopt(now time.Time, fx *Effects) {
	if !e.isGateway() && e.at.Registered && e.lists(gateway.Object) {
		if e.relisted(now, &e.reg().Objects, false); e.isGateway() {
			e.replan(now, fx)
		}
	}
}

func (e directoryWork) TimerFired(now time.Time, fx *Effects) { e.gateway().adopt(now, fx) }

// noteChange outdates the directory. A request to an end device stops, because its next datagram could reach another.
// So does a Send in blocks, which may have the values of the one before.
func (e gatewayWork) noteChange(now time.Time) {
	s, run := e.state(), e.run()
	s.Doubt()
	e.dropUpload()
	s.Unread, s.Outdated, s.Refusals, s.NotBefore, run.reported = true, true, 0, time.Time{}, now
	e.stateChanged()
	for _, m := range run.members {
		m.confirmed = time.Time{}
	}
	switch e.task.(type) {
	case *relayTask, *checkTask:
		e.stop(agenda.Withdrawn)
	}
}

// ignored says that messages of the gateway are refused. Any of them may report a change.
func (e gatewayWork) ignored(now time.Time) {
	if e.isGateway() && !e.isOutdated() {
		e.noteChange(now)
	}
}

// wantReading has /25 read again, while the known prefixes still count.
func (e gatewayWork) wantReading() {
	if s := e.state(); s.Refusals == 0 {
		s.NotBefore = time.Time{}
	}
	e.state().Unread = true
	e.stateChanged()
}

// retryRefusedAfter is how long after the values of a refused instance /25 is read again. There may be room by then.
const retryRefusedAfter = time.Minute

func (e gatewayWork) retryRefused(now time.Time) {
	if s := e.state(); !s.Unread {
		e.wantReading()
		s.NotBefore = now.Add(retryRefusedAfter)
	}
}

// missedNotification takes one whose values are not here, or not yet.
func (e gatewayWork) missedNotification(now time.Time, paths []lwm2m.Path) {
	if e.isGateway() && slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.IsRoot() || p.Object() == gateway.Object }) {
		e.noteChange(now)
	}
}

func (e gatewayWork) endDeviceID(deviceID string) ids.Endpoint {
	return e.shard.Env.Key.EndDevice(e.shard.Env.Shards, e.id, deviceID)
}

// isContradicted reports that values of /25 differ from the directory, or tell of changes.
func (e gatewayWork) isContradicted(values []lwm2m.Node) bool {
	instances, ok := gateway.Instances(values)
	return !ok || slices.ContainsFunc(instances, func(x gateway.Instance) bool { return e.directory().Contradicts(x, e.endDeviceID) })
}

// saw follows what a message says of /25. It reports that the server has observed this only for itself.
func (e gatewayWork) saw(now time.Time, values []lwm2m.Node, from *origin, fx *Effects) (isOwn bool) {
	asked := e.shard.handling.asked
	instances, ok := gateway.Instances(values)
	switch isWhole := slices.ContainsFunc(from.paths, func(p lwm2m.Path) bool { return p.Contains(gateway.Path) }); {
	case from.overtaken, from.source == (origin{}).source: // admitSend has looked at a Send
	case !isWhole:
		if e.isContradicted(values) {
			e.noteChange(now)
		}
	case !ok || len(from.unreadable) > 0, asked.IsZero() && (!from.unprompted || e.isOutdated()):
		e.noteChange(now) // it may be older than the last report
	case asked.IsZero():
		e.state().Doubt()
		e.run().reported = now
		e.follow(now, instances, asked, fx)
	case !asked.Before(e.run().reported):
		e.follow(now, instances, asked, fx)
	}
	isMarked := func(m protocol.Marked) bool { return m.Object == gateway.Object }
	return from.cause == mapping.AutoObserved && from.paths[0] == gateway.Path && !slices.ContainsFunc(markedResources(e.Endpoint, fx), isMarked)
}

// directoryTask is the Read of /25.
type directoryTask struct {
	ownRead
	began time.Time
}

func (e directoryWork) Next(now time.Time, fx *Effects) bool {
	g := e.gateway()
	switch {
	case g.Due() == agenda.Nothing || !g.state().Unread:
		return false
	case !e.lists(gateway.Object):
		g.follow(now, nil, now, fx)
	case now.Before(g.state().NotBefore):
		e.armFor(now, g.state().NotBefore.Add(time.Millisecond), fx)
		return false
	default:
		g.readDirectory(now, fx)
	}
	return true
}

func (e gatewayWork) readDirectory(now time.Time, fx *Effects) {
	t := &directoryTask{began: now}
	if t.prepare(e.Endpoint, now, agenda.Read{Path: gateway.Path, Resources: gateway.Resources}) {
		e.ask(now, t, fx)
	} else {
		e.readRefused(now, "the gateway rejected all content formats", fx)
	}
}

func (t *directoryTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	g := e.gateway()
	values, _ := t.take(e, now, end, fx)
	switch isAbsent := end.Is(coap.NotFound) && len(gateway.Listed(e.reg().Objects.Objects)) == 0; {
	case end.Unheard(), t.began.Before(g.run().reported), end.Answered() && e.refusedFormat(t.request.Accept, end.Response.Code):
		return // it is read again
	case end.Succeeded() && len(values) == 0:
		g.readRefused(now, "the response cannot be decoded", fx)
		return
	case !end.Succeeded() && !isAbsent:
		g.readRefused(now, end.Describe(), fx)
		return
	}
	if instances, ok := gateway.Instances(values); ok {
		g.follow(now, instances, t.began, fx)
	} else {
		g.readRefused(now, "the response contains the same resource twice", fx)
	}
}

func (e gatewayWork) readRefused(now time.Time, why string, fx *Effects) {
	e.state().Refused(now)
	e.stateChanged()
	e.setAlarm(now, gatewayUnreadable, "The gateway's list of end devices (/25) cannot be read: "+why+
		". Values and commands of its end devices are held until the list can be read.", fx)
}

// setAlarm raises an alarm of the gateway, or clears it if text is "".
func (e gatewayWork) setAlarm(now time.Time, kind, text string, fx *Effects) {
	a := mapping.Alarm{Time: mapping.Time{At: now}, Type: kind, Text: text, Severity: "MAJOR", Status: "ACTIVE", Count: 1, Lasting: true}
	if text == "" {
		if a.Status = series.Cleared.String(); !e.hasAlarms() && heldAlarm(e.Endpoint, kind) == nil {
			return
		}
	}
	fx.Fail(e.record(now, &mapping.Result{Alarms: []mapping.Alarm{a}}, fx))
}

// follow takes a whole reading of /25: end devices leave and join, and the values that wait get their owners.
func (e gatewayWork) follow(now time.Time, instances []gateway.Instance, asked time.Time, fx *Effects) {
	d, s := e.directory(), e.state()
	change := gateway.Change{Before: d.Owners(), Asked: asked}
	usable, refused := gateway.Sort(instances, func(x gateway.Instance) bool { return change.Before[x.Prefix].ID == e.endDeviceID(x.DeviceID) })
	places, stays := map[ids.Endpoint]uint16{}, map[ids.Endpoint]bool{}
	for _, x := range usable {
		stays[e.endDeviceID(x.DeviceID)] = true
	}
	for _, x := range d.Entries() {
		if places[x.ID] = x.Place; x.Prefix != "" && !stays[x.ID] {
			m := e.member(x)
			e.visit(now, m, fx, func() { e.leave(now, x, "the gateway no longer lists the end device", fx) })
		}
	}
	for _, x := range usable {
		entry := gateway.Entry{ID: e.endDeviceID(x.DeviceID), Instance: x.Number, Prefix: x.Prefix}
		place, known := places[entry.ID]
		if entry.Place = place; !known {
			var why string
			if entry.Place, why = e.admitEndDevice(entry.ID); why != "" {
				refused = append(refused, gateway.Refusal{Instance: x, Why: why})
				continue
			}
		}
		d.Set(entry, &fx.Batch)
		m := e.member(entry)
		e.visit(now, m, fx, func() { m.joinGateway(now, &x, entry.Place, s.Restarted, fx) })
	}
	d.SetRefused(refused, &fx.Batch)
	change.After = d.Owners()
	for prefix, x := range change.Before {
		if change.After[prefix].ID != x.ID {
			e.dropUpload()
		}
	}
	e.assignWaiting(now, &change, fx)
	s.Unread, s.Outdated, s.Restarted, s.Refusals, s.NotBefore, s.Ends = len(e.run().waiting) > 0, false, false, 0, time.Time{}, nil
	e.stateChanged()
	e.setAlarm(now, gatewayUnreadable, "", fx)
	e.setAlarm(now, endDevicesRefused, refusedText(refused), fx)
}

// admitEndDevice returns the place for a new end device, or why it gets none.
func (e gatewayWork) admitEndDevice(id ids.Endpoint) (place uint16, why string) {
	place, ok := e.directory().FreePlace()
	if !ok {
		return 0, fmt.Sprintf("the gateway has reached the limit of %d end devices, including those that it no longer lists", gateway.MaxEndDevices)
	}
	_, taken, err := e.shard.Contact(id)
	if e.mustRead(err); taken {
		return 0, "its Device ID has the same hash as the ID of another device" // once in 2^56
	}
	switch e.room(e.reg().Tenant) {
	case nil:
		return place, ""
	case ErrQuota:
		return 0, "the tenant has reached its device quota"
	}
	return 0, "the disk is full"
}

func refusedText(refused []gateway.Refusal) string {
	if len(refused) == 0 {
		return ""
	}
	return fmt.Sprintf("Some end devices were rejected, so their values are not stored (%d in total). The first is %s.", len(refused), refused[0])
}

// leave takes its prefix from an end device. It is called in a visit.
func (e gatewayWork) leave(now time.Time, x gateway.Entry, why string, fx *Effects) {
	e.directory().Set(gateway.Entry{ID: x.ID, Place: x.Place}, &fx.Batch)
	e.member(x).leaveGateway(now, why, fx)
}
