package admin

import (
	"context"
	"fmt"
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
// notice counts the devices. As for a bulk operation, a program needs no consent. The argument mustWait is that of findRun.
func (s *site) planHazards(r *http.Request, d *definitions.Review, mustWait bool) api.Plan {
	hazards := describeHazards(commandOf(d))
	if hazards == "" {
		return api.Plan{}
	}
	selected := s.findRun(r, d, mustWait)
	return api.Plan{Summary: hazards, Selected: selected, Notices: []string{describeSelected("a run", selected)}}
}

// planResumption says what a definition sends once it is resumed. It counts the devices of harmless commands only for a sender
// whose plan may have changed.
func (s *site) planResumption(r *http.Request, d *definitions.Review) api.Plan {
	plan := api.Plan{Summary: fmt.Sprintf("After this, each run sends “%s” to all selected devices.", commandOf(d))}
	hazards := s.planHazards(r, d, mayBindToken(r))
	if hazards.Summary == "" && consentOf(r).HasToken() {
		plan.Summary += " " + describeSelected("a run", s.findRun(r, d, false))
	}
	plan.Add(hazards)
	return plan
}

// describeHazards names the hazards of commands that go to many devices. It returns "" if there are none.
func describeHazards(commands string) string {
	return strings.Join(view.HazardWarnings(commands, view.UnknownHazard), " ")
}

// findRun is findSelected for the devices to which a definition would now send its commands. It soon gives up unless mustWait
// is set, which a token requires.
func (s *site) findRun(r *http.Request, d *definitions.Review, mustWait bool) *api.Selection {
	if !mustWait {
		ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
		defer cancel()
		r = r.WithContext(ctx)
	}
	group, _ := ids.ParseObject(d.Group) // the definition has been validated, and 0 stands for no group
	return s.findSelected(r, actionSearch(platform.BulkSelection{Group: group, Filter: d.Filter, IncludeUnknown: d.IncludeUnknown}))
}
