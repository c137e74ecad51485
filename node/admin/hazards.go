package admin

import (
	"context"
	"net/http"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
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
	return api.Plan{Summary: strings.Join(hazards, " "), Notices: []string{s.describeSelected(r, d)}}
}

// describeSelected says in a sentence to how many devices a definition would now send its commands.
func (s *site) describeSelected(r *http.Request, d *definitions.Review) string {
	const unknown = "The selected devices could not be counted."
	selection := search.Selection{Text: d.Filter, Mode: search.Act}
	if d.Group != "" {
		group, _ := ids.ParseObject(d.Group) // the definition has been validated
		selection.Text = search.GroupText(group)
		selection.MayBeDynamic = true
	}
	if !maySearch(r, selection.Text) {
		return unknown
	}
	parsed := selection.Search().ForAction(d.IncludeUnknown)
	parsed.IsStored = false
	parsed.NamesOnly = true
	parsed.Current = true
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	found, err := s.in(r).Find(ctx, parsed, api.Page{Size: 1})
	if err != nil || !found.None() {
		return unknown
	}
	return "At present, a run selects " + human.Count(found.Count.Total, "device") + "."
}
