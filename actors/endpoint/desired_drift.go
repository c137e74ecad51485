package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// saw compares a value that the device reported for the path p with the desired value. An unsolicited value is ignored
// if it dates from before the server last wrote the settings.
func (e profileWork) saw(p lwm2m.Path, v *LastValue, from *origin) {
	isAnswer := from.current && !from.unprompted
	// The time of the write is rounded down, because devices use timestamps in whole seconds.
	if k := e.kept(); k != nil && (isAnswer || !v.Time().Before(k.Written.Truncate(time.Second))) {
		k.See(p, v.Value, isAnswer)
	}
}

// Registered schedules a check of the device's desired settings after it registers, because a restart may have reset
// them. It fails a pending correction if the device keeps registering instead of responding.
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

// recheckServerSettings schedules a Read of the device's lifetime or binding setting if a registration update has
// changed it. Only settings that have a desired value are read. The arguments describe the registration before and
// after the update.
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
	// The Update does not say which Server object instance describes this server, so all are checked. For the same
	// reason, an unchanged lifetime that differs from the profile causes a Read only within an hour of a write: the two
	// values may never agree.
	for s := range k.At(lwm2m.NewPath(server)) {
		contradicted := s.Path().Resource() == lifetime && s.Status == desired.Equal &&
			s.Wanted[0].Value.Int() != is.lifetime
		if changed[s.Path().Resource()] || contradicted && justWritten {
			k.Recheck(s.Path())
		}
	}
}

// followLine updates the device's desired settings after a user's command has succeeded. The server stops enforcing
// settings that the command overwrote or deleted, so that it does not undo a deliberate change. Other settings that the
// command may have affected are read again.
func (e profileWork) followLine(now time.Time, t *lineTask, change command.InstanceChange, fx *Effects) {
	changed := changedPaths(&t.line, change)
	written := writtenPaths(&t.line)
	e.campaigns().SettingsChanged(changed, written, func(s *desired.Setting, p lwm2m.Path) {
		overwrite(now, s, &t.line, p)
	})
	// The profile's own repair operations neither exempt settings nor cause Reads here.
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

// followUnansweredLine updates the device's desired settings after a command got no response. The device may have
// executed the command, so it is treated as successful. The settings that it writes are read again to find out.
func (e profileWork) followUnansweredLine(now time.Time, t *lineTask, fx *Effects) {
	e.followLine(now, t, command.InstanceChange{}, fx)
	for _, p := range writtenPaths(&t.line) {
		if k := e.kept(); k != nil && t.op.ID != k.Repair {
			k.Recheck(p)
		}
	}
}

// awaitsWrite reports whether a write or delete command has been sent to the device and has no result yet. Until the
// result arrives, the server cannot tell a deliberate change of a setting from an unwanted one.
func (e *Endpoint) awaitsWrite() bool {
	return slices.ContainsFunc(e.activeOperations(), func(op *operations.Operation) bool {
		if op.Attempt.Sent.IsZero() {
			return false
		}
		lines := e.lines(op)
		return op.Line < len(lines) && len(writtenPaths(&lines[op.Line])) > 0
	})
}

// overwrite records that a command has changed the desired setting s, which can stop the server from enforcing that
// setting. It returns true if the command only brought individual elements of a multi-value setting into their desired
// state. In that case, the server keeps enforcing the setting.
func overwrite(now time.Time, s *desired.Setting, line *command.Line, p lwm2m.Path) (inPart bool) {
	values := writtenValues(line, s)
	inPart = agreesInPart(line, p, values, s.Wanted)
	if !inPart || values.Equal(s.Wanted) {
		s.Overwritten(now, values)
	}
	return inPart
}

// agreesInPart reports whether a command changes only individual elements of a multi-value resource, and only towards
// their desired state. `values` holds what the command wrote at path p, and `wanted` holds the desired values.
func agreesInPart(line *command.Line, p lwm2m.Path, values, wanted profile.Values) bool {
	if line.Verb == command.Delete {
		return p.IsResourceInstance() && !slices.ContainsFunc(wanted, func(w profile.Setting) bool { return w.Path == p })
	}
	isUnwanted := func(v profile.Setting) bool {
		return !slices.ContainsFunc(wanted, func(w profile.Setting) bool {
			return profile.Values{v}.Equal(profile.Values{w})
		})
	}
	replacesAll := line.Replace && !p.IsResourceInstance()
	return len(values) > 0 && values[0].Path.IsResourceInstance() && !replacesAll &&
		!slices.ContainsFunc(values, isUnwanted)
}

// writtenPaths returns the LwM2M paths that a command writes or deletes. For a raw CoAP request, it uses the request's
// path and does not inspect the payload.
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

// writtenValues returns the values that a command writes to the setting s, sorted by path. It returns nil if any of
// them is empty or cannot be parsed.
func writtenValues(line *command.Line, s *desired.Setting) (values profile.Values) {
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
		values = append(values, profile.Setting{Path: v.Path, Value: value})
	}
	slices.SortFunc(values, func(a, b profile.Setting) int { return a.Path.Compare(b.Path) })
	return values
}
