package admin

import (
	"net/http"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/definitions"
	"dormouse/node/view"
)

// commandOf returns the text of the commands that a definition sends.
func commandOf(d *definitions.Review) string {
	op, _ := platform.ParsePrototype(d.Operation) // the definition has been validated
	return op.Text
}

// planHazards returns an empty plan unless a definition sends hazardous commands. Otherwise the summary names the hazards, and a
// notice counts the devices. As for a bulk operation, a program needs no consent.
func (s *site) planHazards(r *http.Request, d *definitions.Review) api.Plan {
	hazards := view.HazardWarnings(commandOf(d), view.UnknownHazard)
	if len(hazards) == 0 {
		return api.Plan{}
	}
	selected := s.countRun(r, d)
	return api.Plan{Summary: strings.Join(hazards, " "), Selected: selected, Notices: []string{describeSelected("a run", selected)}}
}

// countRun is countSelected for the devices to which a definition would now send its commands.
func (s *site) countRun(r *http.Request, d *definitions.Review) *int64 {
	group, _ := ids.ParseObject(d.Group) // the definition has been validated, and 0 stands for no group
	return s.countSelected(r, platform.BulkSelection{Group: group, Filter: d.Filter, IncludeUnknown: d.IncludeUnknown})
}
