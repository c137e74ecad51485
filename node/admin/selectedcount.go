package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// isPlanSeen reports whether the sender of a request may be shown its plan, or has seen it. Only then is it worth a search to
// count the selected devices.
func isPlanSeen(r *http.Request, plan *api.Plan) bool {
	return len(plan.Effects) > 0 || isPreview(r) || consentOf(r).HasToken()
}

// bindToSelection makes the token of a plan depend on the number of devices that a filter or a group selects. The plan must
// have all its effects. A harmless request stays unbound, so that it never asks.
func (s *site) bindToSelection(r *http.Request, plan *api.Plan, selection platform.BulkSelection, isHarmless bool) {
	isFixed := selection.Filter == "" && selection.Group == 0
	if isFixed || isHarmless && len(plan.Effects) == 0 || !isPlanSeen(r, plan) {
		return
	}
	plan.Selected = s.countSelected(r, selection)
	hasCount := func(e platform.Effect) bool { return e.Counts["devices"] > 0 }
	if !slices.ContainsFunc(plan.Effects, hasCount) {
		plan.Summary = describeSelected("this", plan.Selected)
	}
}

// countSelected returns the number of devices that an action with the filter or the group of a selection would now reach. It
// returns nil if the caller may not know that, or if the search fails or is slow.
func (s *site) countSelected(r *http.Request, wanted platform.BulkSelection) *int64 {
	selection := search.Selection{Text: wanted.Filter, Mode: search.Act}
	if wanted.Group != 0 {
		selection.Text = search.GroupText(wanted.Group)
		selection.MayBeDynamic = true
	}
	if !maySearch(r, selection.Text) {
		return nil
	}
	parsed := selection.Search().ForAction(wanted.IncludeUnknown)
	parsed.IsStored = false
	parsed.NamesOnly = true
	parsed.Current = true
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	found, err := s.in(r).Find(ctx, parsed, api.Page{Size: 1})
	if err != nil || !found.None() {
		return nil
	}
	return &found.Count.Total
}

// describeSelected says in a sentence how many devices the subject selects.
func describeSelected(subject string, count *int64) string {
	if count == nil {
		return "The selected devices could not be counted."
	}
	return "At present, " + subject + " selects " + human.Count(*count, "device") + "."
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
