package admin

import (
	"context"
	"net/http"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/node/internal/configcheck"
	"dormouse/node/internal/dataout/coverage"
)

// EffectRoutes returns the API route that tells what planned changes would do to stored selections of devices.
func EffectRoutes(service coverage.API) RouteSet {
	const example = `{"items":[{"kind":"rules","name":"battery","selector":"group:North"}]}`
	preview := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		var plan configcheck.Plan
		err := readStrictJSON(w, r, example, &plan)
		if err != nil {
			return answer{}, err
		}
		effects, err := service.Preview(r.Context(), callerOf(r), plan)
		return jsonAnswer("", effects, err)
	}
	return RouteSet{func(*site) []route {
		return inArea("inventory", []route{{
			id: "previewEffects", method: "POST", path: configcheck.EffectsPath,
			serve: need(access.InventoryRead, preview), scope: denied, quotaFree: true,
			summary: "Show which devices alarm rules, reports and subscriptions would lose through planned changes, and which data would be deleted",
			body:    plannedChangesSchema, example: example, answer: effectsSchema,
		}})
	}}
}

var (
	plannedChangesSchema = schemaOf[configcheck.Plan]("PlannedChanges", notes{
		"items.selector": "The filter of an alarm rule or a subscription, or the query of a report.",
		"items.rule":     "A retention rule. It stands for all stored rules that select the same data.",
		"groups":         "The groups to remove, and the groups to create, with any unused IDs.",
		"links":          "The devices and groups that join or leave groups.",
		"undo":           "The new device of a replacement that is to be undone.",
	}).enum("items.kind", "rules reports subscriptions retention")
	effectsSchema = schemaOf[configcheck.Effects]("Effects", notes{
		"effects.lost":     "The number of devices that the item stops covering.",
		"effects.dataLoss": "Describes the data that the change would delete.",
	})
)

// reviewSelector returns warnings if a new selector takes devices away from an item, or selects less than it seems to. It must
// be called before the item is saved. The selector is nil if it does not change.
func (s *site) reviewSelector(r *http.Request, kind, name string, selector *string) []string {
	if s.coverage == nil || selector == nil || !maySearch(r) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	plan := configcheck.Plan{Items: []configcheck.Item{{Kind: kind, Name: name, Selector: *selector}}, SkipsExclusions: true}
	effects, err := s.coverage.Preview(ctx, callerOf(r), plan)
	if err != nil {
		return []string{"The selected devices could not be counted in time."}
	}
	return effects.Warnings()
}

// editAndWarn calls change, which edits, moves or deletes a device, and adds a Warning header for each stored item that
// loses the device.
func (s *site) editAndWarn(w http.ResponseWriter, r *http.Request, id ids.Object, change func() error) error {
	if s.coverage == nil || callerOf(r).Scope.Limited() { // such a user cannot see the items
		return change()
	}
	watch := s.coverage.Watch(callerOf(r))
	err := watch.Edit(r.Context(), id, change)
	for _, warning := range watch.Warnings(r.Context()) {
		w.Header().Add("Warning", "299 - "+strconv.Quote(warning))
	}
	return err
}
