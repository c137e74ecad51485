package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/desired"
)

// saw compares the value v, received for the path p, with the device's desired state. Unless v is the response to a
// request, it is ignored if it dates from before the server last wrote the settings. The time of that write is rounded
// down, because devices use timestamps in whole seconds.
func (e profileWork) saw(p lwm2m.Path, v *LastValue, from *origin) {
	isAnswer := from.current && !from.unprompted
	if k := e.kept(); k != nil && (isAnswer || !v.Time().Before(k.Written.Truncate(time.Second))) {
		k.See(p, v.Value, isAnswer)
	}
}

// Registered plans to read the settings after a Register: the device may have lost them.
func (e profileWork) Registered(now time.Time, ev firmware.Registered, fx *Effects) {
	k := e.kept()
	if k == nil {
		return
	}
	k.Registered(now, ev.IsCheckIn(0))
	k.admitted = false
	if op := e.active(k.Repair); e.countRestart(op, fx) >= operations.MaxSilences {
		e.end(now, op, operations.Failed, "the device registered repeatedly, but never responded to the request", fx)
	}
}

// recheckServerSettings plans a Read of the profile's lifetime or binding setting if an Update has changed that
// parameter. It does so for every Server object instance, because the Update does not say which instance describes
// this server. For the same reason, an unchanged lifetime that differs from the profile causes a Read only within an
// hour of a write: the two values may never agree.
func (e profileWork) recheckServerSettings(was, is outline) {
	const server, lifetime, binding = 1, 1, 7
	k := e.kept()
	if k == nil {
		return
	}
	changed := map[uint16]bool{
		lifetime: was.lifetime != is.lifetime,
		binding:  was.binding != is.binding || was.queue != is.queue,
	}
	justWritten := e.at.LastUpdate.Before(k.Written.Add(time.Hour))
	for s := range k.At(lwm2m.NewPath(server)) {
		contradicted := s.Path().Resource() == lifetime && s.Status == desired.Equal &&
			s.Wanted[0].Value.Int() != is.lifetime
		if changed[s.Path().Resource()] || contradicted && justWritten {
			k.Recheck(s.Path())
		}
	}
}

// followLine updates the device's desired state after a command line of an operation has succeeded. Settings that the
// line writes or deletes become exempt from the profile, so that the server does not undo a deliberate change. Other
// settings that the line may have changed are read again. The profile's own repair operations have neither effect.
func (e profileWork) followLine(now time.Time, t *lineTask, change command.InstanceChange, fx *Effects) {
	changed := changedPaths(&t.line, change)
	written := writtenPaths(&t.line)
	e.campaigns().SettingsChanged(changed, written, func(s *desired.Setting, p lwm2m.Path) {
		overwrite(now, s, &t.line, p)
	})
	if len(changed)+len(written) == 0 || e.kept() == nil || t.op.ID == e.own.profile.Repair {
		return
	}
	k := e.own.profile
	if len(written) == 0 || t.op.ID <= k.LastBefore {
		for _, p := range slices.Concat(changed, written) {
			k.Recheck(p)
		}
		return
	}
	for _, p := range written {
		for s := range k.At(p) {
			if inPart := overwrite(now, s, &t.line, p); inPart {
				k.Recheck(s.Path()) // for its other instances
			} else if s.Status == desired.Exempt {
				e.cancelRepair(now, "another operation has changed "+s.Path().String(), fx)
			}
		}
	}
}

// followUnansweredLine updates the device's desired state after a command line was sent but got no response. The device
// may have executed the line, so it is treated like a successful one, and the settings that it writes are read again.
func (e profileWork) followUnansweredLine(now time.Time, t *lineTask, fx *Effects) {
	e.followLine(now, t, command.InstanceChange{}, fx)
	for _, p := range writtenPaths(&t.line) {
		if k := e.kept(); k != nil && t.op.ID != k.Repair {
			k.Recheck(p)
		}
	}
}

// awaitsWrite reports whether a line that writes or deletes has been sent and has no result yet. Until the result
// arrives, the server cannot tell whether a value that differs from the profile is exempt.
func (e *Endpoint) awaitsWrite() bool {
	return slices.ContainsFunc(e.activeOperations(), func(op *operations.Operation) bool {
		if op.Attempt.Sent.IsZero() {
			return false
		}
		lines := e.lines(op)
		return op.Line < len(lines) && len(writtenPaths(&lines[op.Line])) > 0
	})
}

// overwrite records in the profile setting s that a command line has written to p, which can make the setting exempt
// from the profile. It returns true if the line has only changed individual resource instances in agreement with the
// profile (see agreesInPart). Such a line does not make the setting exempt.
func overwrite(now time.Time, s *desired.Setting, line *command.Line, p lwm2m.Path) (inPart bool) {
	values := writtenValues(line, s)
	inPart = agreesInPart(line, p, values, s.Wanted)
	if !inPart || values.Equal(s.Wanted) {
		s.Overwritten(now, values)
	}
	return inPart
}

// agreesInPart reports whether a line changes only individual instances of the multiple-instance resource at p, and
// each change agrees with wanted. The argument values holds what the line has written.
func agreesInPart(line *command.Line, p lwm2m.Path, values, wanted compare.Values) bool {
	if line.Verb == command.Delete {
		return p.IsResourceInstance() && !slices.ContainsFunc(wanted, func(w compare.Setting) bool { return w.Path == p })
	}
	isUnwanted := func(v compare.Setting) bool {
		return !slices.ContainsFunc(wanted, func(w compare.Setting) bool {
			return compare.Values{v}.Equal(compare.Values{w})
		})
	}
	replacesAll := line.Replace && !p.IsResourceInstance()
	return len(values) > 0 && values[0].Path.IsResourceInstance() && !replacesAll &&
		!slices.ContainsFunc(values, isUnwanted)
}

// writtenPaths returns the paths at and below which a line sets or deletes values. It does not inspect the payload of
// a raw CoAP request.
func writtenPaths(line *command.Line) (paths []lwm2m.Path) {
	switch line.Verb {
	case command.Write, command.WriteComposite, command.WriteBinary, command.Delete:
		return changedPaths(line, command.InstanceChange{})
	case command.Create:
		for _, v := range line.Values {
			paths = append(paths, v.Path)
		}
	case command.Coap:
		p, err := lwm2m.ParsePath("/" + line.Raw.Path)
		method := line.Raw.Method
		writes := line.Raw.Payload != nil &&
			(method == coap.PUT || method == coap.IPATCH || method == coap.POST && p.IsInstance())
		if err == nil && (writes || method == coap.DELETE) {
			return []lwm2m.Path{p}
		}
	}
	return paths
}

// writtenValues returns the values that a line writes to a setting, as far as the line states them explicitly.
func writtenValues(line *command.Line, s *desired.Setting) (values compare.Values) {
	var given []command.Value
	for _, v := range line.Values {
		switch {
		case !s.Path().Contains(v.Path):
		case s.Wanted[0].Path.IsResourceInstance():
			given = append(given, line.InstancesOf(v)...)
		default:
			given = append(given, v)
		}
	}
	for _, v := range given {
		value, err := command.ParseValue(s.Wanted[0].Value.Kind(), v.Text)
		if err != nil || v.Empty {
			return nil
		}
		values = append(values, compare.Setting{Path: v.Path, Value: value})
	}
	slices.SortFunc(values, func(a, b compare.Setting) int { return a.Path.Compare(b.Path) })
	return values
}
