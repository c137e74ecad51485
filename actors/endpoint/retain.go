package endpoint

import (
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/coap"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// By default, a last value is retained when the device rejects a read or write of it, or when a Discover omits it. An
// operator can turn this off. The values of an instance that no longer exists are never retained (unlisted.go).

// retainOldValues is the name of the setting that controls whether a last known value is kept when the device rejects a
// request for the resource, or omits it from a Discover response.
const retainOldValues = "c8y_GenericUI_retainOldValuesIfError"

// retains reports whether a last known value is kept when the device rejects a request for the resource, or omits it
// from a Discover response. The default is true.
func (s *Settings) retains() bool { return !s.says(retainOldValues, "false") }

// meansValueUnavailable reports whether a response code means that the value does not exist or is not
// available to this server.
func meansValueUnavailable(code coap.Code) bool {
	switch code {
	case coap.Unauthorized, coap.Forbidden, coap.NotFound, coap.InternalServerError, coap.NotImplemented:
		return true
	}
	return false
}

// refusedValue deletes the stored values under a path after the device has responded that the path is unavailable, for
// example with 4.04. It does nothing if the device is configured to keep old values, which is the default.
func (e *Endpoint) refusedValue(paths []lwm2m.Path, code coap.Code, fx *Effects) {
	// A request for several paths is ignored, because the rejection does not say which path is meant.
	if meansValueUnavailable(code) && len(paths) == 1 && !e.settingsFor(retainOldValues).retains() {
		e.dropValues(fx, paths[0].Contains)
	}
}

// refusedLine deletes the stored values under a command's path if the response code says that the path is unavailable.
// It applies to reads, observes and writes. It does nothing if the device is configured to keep old values, which is
// the default.
func (e *Endpoint) refusedLine(line *command.Line, code coap.Code, fx *Effects) {
	switch line.Verb {
	case command.Read, command.ReadComposite, command.Observe, command.ObserveComposite,
		command.Write, command.WriteBinary, command.WriteComposite:
		e.refusedValue(line.Paths, code, fx)
	}
}

// discovered deletes the stored values of resources that no longer exist according to the Discover response m. It does
// nothing if the device is configured to keep old values, which is the default.
func (e *Endpoint) discovered(line *command.Line, m *coap.Message, fx *Effects) {
	if len(line.Paths) != 1 || line.Depth == 0 || e.at.Values == 0 || e.settingsFor(retainOldValues).retains() {
		return
	}
	found, err := link.ParseDiscover(m.Payload, e.reg().root())
	if err != nil {
		return // the command line has failed
	}
	// Every ancestor of a listed path exists (listed), and the response lists its children (parts).
	listed := map[lwm2m.Path]bool{}
	parts := map[lwm2m.Path]bool{line.Paths[0]: line.Depth < 0}
	for _, f := range found {
		for n := 1; n <= f.Path.Len(); n++ {
			listed[f.Path.Prefix(n)] = true
			parts[f.Path.Prefix(n-1)] = true
		}
	}
	// A resource is removed only if the response lists other resources of the same instance. An instance is removed
	// only if the response lists other instances, or if the Discover was deep enough to list them.
	e.dropValues(fx, func(p lwm2m.Path) bool {
		if !line.Paths[0].Contains(p) {
			return false
		}
		for n := line.Paths[0].Len() + 1; n <= min(3, p.Len()); n++ {
			if parts[p.Prefix(n-1)] && !listed[p.Prefix(n)] {
				return true
			}
		}
		return false
	})
}

// dropValues deletes the last known value of every resource whose path satisfies the predicate gone.
func (e *Endpoint) dropValues(fx *Effects, gone func(lwm2m.Path) bool) {
	if e.at.Values == 0 || !e.readValues() {
		return
	}
	var list []lwm2m.Path
	for p := range e.values {
		if gone(p) {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, lwm2m.Path.Compare) // keep the order of the effects deterministic
	e.keepOwners(list, fx)
	for _, p := range list {
		e.dropValue(p, fx)
		e.keepUnits(e.common().StatedUnits().With(devicetype.Stated{Path: p}))
	}
}
