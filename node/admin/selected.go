package admin

import (
	"cmp"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// mayBindToken reports whether a request asks for a token, or has one.
func mayBindToken(r *http.Request) bool { return isPreview(r) || consentOf(r).HasToken() }

// isPlanSeen reports whether the sender of a request will be shown its plan, or has seen it. Only then must the selected
// devices be determined. A script that accepts all effects by their codes does not wait for that.
func isPlanSeen(r *http.Request, plan *api.Plan) bool {
	return mayBindToken(r) || consentOf(r).Require(plan.Effects...) != nil
}

// bindToSelection makes the token of a plan depend on the devices that a filter or a group selects. The plan must have all
// its effects. A harmless request stays unbound, so that it never asks.
func (s *site) bindToSelection(r *http.Request, plan *api.Plan, selection platform.BulkSelection, isHarmless bool) {
	isFixed := selection.Filter == "" && selection.Group == 0
	if isFixed || isHarmless && len(plan.Effects) == 0 || !isPlanSeen(r, plan) {
		return
	}
	parsed := actionSearch(selection)
	plan.Selected = s.findSelected(r, parsed)
	hasCount := func(e platform.Effect) bool { return e.Counts["devices"] > 0 }
	if plan.Selected.Err != nil || !slices.ContainsFunc(plan.Effects, hasCount) {
		plan.Summary = describeSelected("this", plan.Selected)
	}
}

// actionSearch returns the search for the devices that an action with the filter or the group of a selection reaches.
func actionSearch(wanted platform.BulkSelection) search.Search {
	selection := search.Selection{Text: wanted.Filter, Mode: search.Act}
	if wanted.Group != 0 {
		selection.Text = search.GroupText(wanted.Group)
		selection.MayBeDynamic = true
	}
	return selection.Search().ForAction(wanted.IncludeUnknown)
}

// findSelected determines the devices that a search selects now. It hides their number from a caller who may not search with
// the filter, which another user may have stored.
func (s *site) findSelected(r *http.Request, parsed search.Search) *api.Selection {
	source, err := s.deviceGroups(r)
	if err != nil {
		return &api.Selection{Err: err}
	}
	parsed.IsStored = false
	parsed.Current = true
	selected := api.NewSelection(source.DigestDevices(r.Context(), parsed))
	if !maySearch(r, parsed.String()) {
		selected.Shown = 0
		selected.IsHidden = true
	}
	return selected
}

// describeSelected says in a sentence how many devices the subject selects.
func describeSelected(subject string, selected *api.Selection) string {
	switch {
	case selected.Err != nil:
		return "The selected devices could not be determined."
	case selected.IsHidden:
		return "You are not permitted to count the selected devices."
	}
	return "At present, " + subject + " selects " + human.Count(selected.Shown, "device") + "."
}

// nameDevices returns the sorted names of a few devices. It uses the ID of a device that the caller cannot read.
func (s *site) nameDevices(r *http.Request, devices []ids.Object) (names []string) {
	for _, id := range devices {
		var m platform.ManagedObject
		if callerOf(r).Permissions.Has(access.InventoryRead) {
			m, _ = s.in(r).Object(r.Context(), id)
		}
		names = append(names, cmp.Or(m.Name, id.String()))
	}
	slices.Sort(names)
	return names
}
