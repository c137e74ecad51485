package view

import (
	"encoding/json"
	"slices"

	"dormouse/actors/command"
	"dormouse/codec/platform"
)

// readingVerbs are the commands that leave a device as it is.
var readingVerbs = []command.Verb{command.Read, command.ReadComposite, command.Discover}

// OnlyReads reports whether an operation prototype changes no device. A device's own agent may act on any fragment.
func OnlyReads(prototype json.RawMessage) bool {
	op, err := platform.ParsePrototype(prototype)
	if err != nil || len(op.Fragments.Without("description", platform.ExpiresAtFragment)) > 0 {
		return false
	}
	lines, err := command.Parse(op.Text)
	changesDevice := func(l command.Line) bool { return !slices.Contains(readingVerbs, l.Verb) }
	return err == nil && len(lines) > 0 && !slices.ContainsFunc(lines, changesDevice)
}
