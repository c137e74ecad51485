package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// followInstances updates the server's view of a device after the device has responded to a command. It records created
// and deleted object instances, and marks the stored values that may have changed as outdated.
//
// If the effect of a Create is unclear, it sends a Discover request to find out. It returns true if the command's
// result must wait for that request.
func (e *Endpoint) followInstances(
	now time.Time, t *lineTask, m *coap.Message, result command.Result, fx *Effects,
) (waits bool) {
	change := t.line.InstanceChange(t.device, t.request, m)
	if result.OK {
		e.markOutdated(t, change, fx)
		e.observer().Commands().ChangedValues(&t.line, changedPaths(&t.line, change))
		e.profile().followLine(now, t, change, fx)
	}
	e.changeInstances(now, change, fx)
	if change.Unsure.IsRoot() || !e.lists(change.Unsure.Object()) || !e.isFree() || !e.isBeforeExpiry(now, e.expiryOf(t.op)) {
		return false
	}
	discover := command.Line{Verb: command.Discover, Paths: []lwm2m.Path{change.Unsure}, Depth: -1}
	check := &instancesTask{path: change.Unsure}
	check.request, _ = discover.Request(t.device) // a Discover has no values that could be wrong
	check.request.Token = e.newToken()
	if !result.OK {
		check.line = t
		check.refusal = result
	}
	e.ask(now, check, fx)
	return !result.OK
}

// changeInstances adds and removes entries in the stored list of the device's object instances. The effect is the same
// as if the device had reported the new list itself.
func (e *Endpoint) changeInstances(now time.Time, change command.InstanceChange, fx *Effects) {
	if len(change.Present)+len(change.Deleted) == 0 {
		return
	}
	list := e.reg().Objects
	for _, p := range change.Present {
		list = list.WithInstance(p)
	}
	for _, p := range change.Deleted {
		list = list.WithoutInstance(p)
	}
	e.setObjects(now, list, fx)
}

// instancesTask is a Discover request that finds out which object instances exist after a Create with an unclear
// result.
type instancesTask struct {
	outgoing
	path    lwm2m.Path
	line    *lineTask // nil unless the device has rejected the Create
	refusal command.Result
}

func (t *instancesTask) operation() *operations.Operation {
	if t.line == nil {
		return nil
	}
	return t.line.op
}

func (t *instancesTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	var present []lwm2m.Path
	if end.Succeeded() {
		links, _ := link.ParseDiscover(end.Response.Payload, e.reg().root()) // an error gives no links
		for _, l := range links {
			if l.Path.Len() >= 2 && t.path.Contains(l.Path) {
				present = append(present, l.Path.Prefix(2))
			}
		}
	}
	e.changeInstances(now, command.InstanceChange{Present: slices.Compact(present)}, fx)
	switch {
	case t.line == nil:
	case len(present) > 0:
		e.answerLine(now, t.line, t.line.line.CreatedAnyway(t.refusal, t.path), fx)
	default:
		e.answerLine(now, t.line, t.refusal, fx)
	}
}
