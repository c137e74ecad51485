package view

import (
	"fmt"
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// Hazard rates how much harm a device command can do.
type Hazard int

// These are the hazard levels, in increasing order of severity.
const (
	// UnknownHazard applies to an Execute or Delete whose effect is not known. It warrants confirmation only
	// if many devices are affected.
	UnknownHazard Hazard = iota + 1
	// Interrupts applies to a command that temporarily takes the device out of service.
	Interrupts
	// Destroys applies to a command that erases data or can leave the device unable to reconnect to the
	// server.
	Destroys
)

type hazard struct {
	level  Hazard
	effect string // the text that follows the verb and the path in a warning
}

// executes gives the hazard of each known executable resource, keyed by object ID and resource ID.
// The value 0 means harmless.
var executes = map[[2]uint16]hazard{
	{1, 4}: {Interrupts, "is Disable: the device disconnects from this server for a while (one day by default)"},
	{1, 8}: {},
	{1, 9}: {Interrupts, "is Bootstrap-Request Trigger: the device may receive different servers and keys"},
	{3, 4}: {Interrupts, "is Reboot: the device restarts"},
	{3, 5}: {Destroys, "is Factory Reset: the device loses its settings and may be unable to reconnect"},
	{5, 2}: {Interrupts, "is Update: the device installs the firmware that it has downloaded, and restarts"},
	{8, 3}: {Destroys, "is Wipe: the device erases its data"},
	{9, 4}: {Interrupts, "is Install: the device installs the software that it has downloaded"},
	{9, 6}: {Destroys, "is Uninstall: the device removes the software"},
}

// connectionObjects lists the IDs of the LwM2M objects that a device needs to connect: Security,
// Server, Access Control, APN Connection Profile and OSCORE.
var connectionObjects = []uint16{0, 1, 2, 11, 21}

// IsConnectionSetting reports whether a path is in one of the objects that a device needs to connect to
// its server.
func IsConnectionSetting(p lwm2m.Path) bool { return slices.Contains(connectionObjects, p.Object()) }

// HazardWarnings parses a text of device commands, and returns a warning for each hazardous command. The argument
// least is the lowest hazard level that causes a warning. Text that cannot be parsed produces no warnings,
// because the API rejects it anyway.
func HazardWarnings(text string, least Hazard) (sentences []string) {
	lines, _ := command.Parse(text)
	for i := range lines {
		verb, path := actionOf(&lines[i])
		h := classify(verb, path)
		if sentence := fmt.Sprintf("%s %s %s.", verb, path, h.effect); h.level >= least && !slices.Contains(sentences, sentence) {
			sentences = append(sentences, sentence)
		}
	}
	return sentences
}

// actionOf returns "execute" or "delete" and the target path if a command line performs one of these
// operations, including as a raw CoAP request. For other commands, verb is empty.
func actionOf(line *command.Line) (verb string, path lwm2m.Path) {
	switch line.Verb {
	case command.Execute, command.ExecuteLegacy:
		return "execute", line.Paths[0]
	case command.Delete:
		return "delete", line.Paths[0]
	case command.Coap:
		switch path, err := lwm2m.ParsePath("/" + line.Raw.Path); {
		case err != nil:
		case line.Raw.Method == coap.POST && path.IsResource():
			return "execute", path
		case line.Raw.Method == coap.DELETE && !path.IsRoot():
			return "delete", path
		}
	}
	return "", path
}

// classify returns the hazard of executing or deleting a path. It returns the zero hazard for a
// harmless command.
func classify(verb string, path lwm2m.Path) hazard {
	switch {
	case verb == "delete" && IsConnectionSetting(path):
		return hazard{Destroys, "removes settings that the device needs to connect, so it may be unable to reconnect"}
	case verb == "delete":
		return hazard{UnknownHazard, "removes the instance and all of its data from the device"}
	case verb == "execute":
		if known, ok := executes[[2]uint16{path.Object(), path.Resource()}]; ok {
			return known
		}
		return hazard{UnknownHazard, "starts an action on the device that the server cannot undo"}
	}
	return hazard{}
}
