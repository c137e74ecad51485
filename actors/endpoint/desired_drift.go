package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
)

// seeDesired holds a value that has come against the kept profile. It ignores one that the device
// has stored from before the last write. Devices stamp whole seconds.
func (e *Endpoint) seeDesired(p lwm2m.Path, v *LastValue, from *origin) {
	isAnswer := from.current && !from.unprompted
	if k := e.kept(); k != nil && (isAnswer || !v.Time().Before(k.Written.Truncate(time.Second))) {
		k.See(p, v.Value, isAnswer)
	}
}

// recheckDesired plans to read the settings after a Register: the device may have lost them. A request
// that makes the device restart before it answers would be sent for ever, so it counts as a silence.
func (e *Endpoint) recheckDesired(now time.Time, fx *Effects) {
	k := e.kept()
	if k == nil {
		return
	}
	k.Recheck(lwm2m.NewPath())
	k.admitted = false
	if op := e.active(k.Repair); op != nil && !op.Attempt.Sent.IsZero() && op.Attempt.Count == e.reg().Count-1 {
		if op.Attempt.Silences++; op.Attempt.Silences >= operations.MaxSilences {
			e.end(now, op, operations.Failed, "the device registered again and again, and never answered", fx)
		} else {
			e.putOperation(op, fx)
		}
	}
}

// recheckServerSettings plans to read the kept lifetime or binding that an Update has changed. It does
// so in each Server instance, because the Update does not say which one is ours. For the same reason an
// Update that only differs from the kept lifetime counts just after a write: it may never agree.
func (e *Endpoint) recheckServerSettings(was, is outline) {
	const server, lifetime, binding = 1, 1, 7
	k := e.kept()
	if k == nil {
		return
	}
	changed := map[uint16]bool{lifetime: was.lifetime != is.lifetime, binding: was.binding != is.binding || was.queue != is.queue}
	justWritten := e.at.LastUpdate.Before(k.Written.Add(time.Hour))
	for s := range k.At(lwm2m.NewPath(server)) {
		contradicted := s.Path().Resource() == lifetime && s.Status == desired.Equal && s.Wanted[0].Value.Int() != is.lifetime
		if changed[s.Path().Resource()] || contradicted && justWritten {
			k.Recheck(s.Path())
		}
	}
}

// isSpentRepair reports a write of a repair after which the device has restarted or kept silent. It is
// not sent again, because the Read that follows it tells what it did.
func (e *Endpoint) isSpentRepair(op *operations.Operation, line *command.Line) bool {
	return op.Attempt.Silences > 0 && line.Verb != command.Read && e.kept() != nil && e.keeping.Repair == op.ID
}

// followLine takes a successful line of an operation that is no repair. What it writes or deletes is
// exempt from then on, so that the profile fights nobody. What else it may have changed is read again.
func (e *Endpoint) followLine(now time.Time, t *lineTask, change command.InstanceChange, fx *Effects) {
	changed, written := changedPaths(&t.line, change), writtenPaths(&t.line)
	if len(changed)+len(written) == 0 || e.kept() == nil || t.op.ID == e.keeping.Repair {
		return
	}
	k := e.keeping
	if len(written) == 0 || t.op.ID <= k.LastBefore {
		for _, p := range slices.Concat(changed, written) {
			k.Recheck(p)
		}
		return
	}
	for _, p := range written {
		for s := range k.At(p) {
			values := writtenValues(&t.line, s)
			if agreesInPart(&t.line, p, values, s.Wanted) {
				if values.Equal(s.Wanted) {
					s.Overwritten(now, values)
				}
				k.Recheck(s.Path()) // for its other instances
			} else if s.Overwritten(now, values); s.Status == desired.Exempt {
				e.cancelRepair(now, "another operation has changed "+s.Path().String(), fx)
			}
		}
	}
}

// agreesInPart reports a line that changes single instances of a multiple resource at p, and only
// towards the wanted ones. It has written the values.
func agreesInPart(line *command.Line, p lwm2m.Path, values, wanted compare.Values) bool {
	if line.Verb == command.Delete {
		return p.IsResourceInstance() && !slices.ContainsFunc(wanted, func(w compare.Setting) bool { return w.Path == p })
	}
	isUnwanted := func(v compare.Setting) bool {
		return !slices.ContainsFunc(wanted, func(w compare.Setting) bool { return compare.Values{v}.Equal(compare.Values{w}) })
	}
	replacesAll := line.Replace && !p.IsResourceInstance()
	return len(values) > 0 && values[0].Path.IsResourceInstance() && !replacesAll && !slices.ContainsFunc(values, isUnwanted)
}

// writtenPaths returns the paths at and below which a line sets or deletes values. The payload of a
// raw request is not looked into.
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
		writes := line.Raw.Payload != nil && (method == coap.PUT || method == coap.IPATCH || method == coap.POST && p.IsInstance())
		if err == nil && (writes || method == coap.DELETE) {
			return []lwm2m.Path{p}
		}
	}
	return paths
}

// writtenValues returns the values that a line gives a setting, as far as the line spells them out.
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
