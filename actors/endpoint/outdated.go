package endpoint

import (
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// markOutdated flags the stored resource values that a successful command, such as a Write, may have changed on the
// device. A flag stays until the device reports the resource again.
func (e *Endpoint) markOutdated(t *lineTask, change command.InstanceChange, fx *Effects) {
	// The values are not read back, because that would keep the device awake with requests that nobody asked for.
	changed := changedPaths(&t.line, change)
	if len(changed) == 0 || e.at.Values == 0 || !e.readValues() {
		return
	}
	var list []lwm2m.Path
	for p := range e.values {
		if slices.ContainsFunc(changed, func(c lwm2m.Path) bool { return c.Contains(p) || p.Contains(c) }) {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, lwm2m.Path.Compare) // keep the order of the effects deterministic
	for _, p := range list {
		key := wire.ValueKey(e.id, p)
		raw, _, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, key, nil)
		if err != nil {
			fx.Fail(errValues)
			return
		}
		v, err := ParseLastValue(raw)
		writtenAgain := func(w command.Value) bool { return w.Path == p && w.Text == v.Value.String() }
		if err == nil && !v.Outdated && !slices.ContainsFunc(t.line.Values, writtenAgain) {
			v.Outdated = true
			fx.Batch.Put(wire.ClassValue, key, v.Append(nil))
		}
	}
}

// changedPaths returns the paths whose values a successful command may have changed on the device. Each path includes
// everything below it.
func changedPaths(line *command.Line, change command.InstanceChange) []lwm2m.Path {
	switch line.Verb {
	case command.Write, command.WriteComposite:
		if line.Replace || len(line.Values) == 0 {
			return line.Paths
		}
		var paths []lwm2m.Path
		for _, v := range line.Values {
			paths = append(paths, v.Path)
		}
		for _, p := range line.Paths {
			if p.IsResource() { // some clients replace all instances of the resource, although they should merge
				paths = append(paths, p)
			}
		}
		return paths
	case command.WriteBinary, command.Delete:
		return line.Paths
	case command.Create, command.Coap: // an earlier instance with that ID may have left values
		return slices.Concat(change.Present, change.Deleted)
	case command.Execute, command.ExecuteLegacy:
		return changedByExecute(line.Paths[0])
	}
	return nil
}

// changedByExecute returns the paths whose values an Execute of p may change. The effects are known for the Server and
// Device objects. An Execute in any other object may change its whole object instance.
func changedByExecute(p lwm2m.Path) []lwm2m.Path {
	const server, device, factoryReset, errorCode, resetErrorCode = 1, 3, 5, 11, 12
	switch {
	case p.Object() == device && p.Resource() == factoryReset:
		return []lwm2m.Path{lwm2m.NewPath()}
	case p.Object() == device && p.Resource() == resetErrorCode:
		return []lwm2m.Path{p.Parent().Child(errorCode)}
	case p.Object() == device, p.Object() == server:
		return nil
	}
	return []lwm2m.Path{p.Parent()}
}
