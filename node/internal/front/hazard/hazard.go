// Package hazard finds the commands that can interrupt a device or lose its data, so that pages and
// the command line can ask before they send them. It knows only the objects that OMA defines, and it
// refuses nothing.
package hazard

import (
	"fmt"
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// Level is how much harm a command can do.
type Level int

// The levels, in rising order.
const (
	// Unknown is any other execute or delete. It is worth a question only for many devices.
	Unknown Level = iota + 1
	// Interrupts takes the device out of service for a while.
	Interrupts
	// Destroys loses data, or the device's way back to the server.
	Destroys
)

type hazard struct {
	level  Level
	effect string // continues the verb and the path
}

// executes holds the executable resources by object and resource. Level 0 is harmless.
var executes = map[[2]uint16]hazard{
	{1, 4}: {Interrupts, "is Disable: the device leaves this server for a time, by default for a day"},
	{1, 8}: {},
	{1, 9}: {Interrupts, "is Bootstrap-Request Trigger: the device may get other servers and keys"},
	{3, 4}: {Interrupts, "is Reboot: the device restarts"},
	{3, 5}: {Destroys, "is Factory Reset: the device loses its settings, and may not come back"},
	{5, 2}: {Interrupts, "is Update: the device installs the firmware that it holds, and restarts"},
	{8, 3}: {Destroys, "is Wipe: the device erases its data"},
	{9, 4}: {Interrupts, "is Install: the device installs the software that it holds"},
	{9, 6}: {Destroys, "is Uninstall: the device removes the software"},
}

// connectionObjects are Security, Server, Access Control, APN Connection Profile and OSCORE.
var connectionObjects = []uint16{0, 1, 2, 11, 21}

// IsConnectionSetting reports a path in an object by which the device reaches its server.
func IsConnectionSetting(p lwm2m.Path) bool { return slices.Contains(connectionObjects, p.Object()) }

// Warnings returns a sentence for each command of the text that has at least the given level. A text
// that cannot be parsed has none, because the API refuses it.
func Warnings(text string, least Level) (sentences []string) {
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

// actionOf returns "execute" or "delete" with its path, however the line spells that, or else "".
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

func classify(verb string, path lwm2m.Path) hazard {
	switch {
	case verb == "delete" && IsConnectionSetting(path):
		return hazard{Destroys, "removes settings that the device connects with: it may not come back"}
	case verb == "delete":
		return hazard{Unknown, "removes the instance from the device, with what it holds"}
	case verb == "execute":
		if known, ok := executes[[2]uint16{path.Object(), path.Resource()}]; ok {
			return known
		}
		return hazard{Unknown, "starts an action on the device that the server cannot undo"}
	}
	return hazard{}
}
