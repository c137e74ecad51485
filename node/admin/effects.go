package admin

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
)

// maxPlanBytes is enough for a plan that replaces all groups of a tenant. A plan cannot be divided among several
// requests, because its changes take effect together.
const maxPlanBytes = 32 << 20

// EffectRoutes returns the API route that tells what planned changes would do to stored selections of devices.
func EffectRoutes(service coverage.API) RouteSet {
	const example = `{"items":[{"kind":"rules","name":"battery","selector":"group:North"}]}`
	preview := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		body, err := readBodyUpTo(w, r, maxPlanBytes)
		if err != nil {
			return answer{}, err
		}
		var plan api.ConfigPlan
		err = decodeStrictJSON(body, &plan)
		if err != nil {
			return answer{}, err
		}
		effects, err := service.Preview(r.Context(), callerOf(r), plan)
		return jsonAnswer("", effects, err)
	}
	return RouteSet{func(*site) []route {
		return inArea("inventory", []route{{
			id: "previewEffects", method: "POST", path: api.EffectsPath,
			serve: need(access.InventoryRead, preview), scope: denied, quotaFree: true,
			summary: "Show which devices stored selections would lose through planned changes, and which data would be deleted",
			body:    plannedChangesSchema, example: example, answer: effectsSchema,
		}})
	}}
}

var (
	plannedChangesSchema = schemaOf[api.ConfigPlan]("PlannedChanges", notes{
		"items.selector": "The filter of an alarm rule, a schedule or a subscription, or the query of a report.",
		"items.filters":  "The filters of a mapping's decoders.",
		"show":           "Asks only how a search filter, which is given as the selector, would be shown once it was saved in this item.",
		"items.rule":     "A retention rule. It stands for all stored rules that select the same data.",
		"groups":         "The groups to remove, and the groups to create, with any unused IDs.",
		"links":          "The devices and groups that join or leave groups.",
		"undo":           "The new device of a replacement that is to be undone.",
	}).enum("items.kind", "rules reports subscriptions retention schedules mappings")
	effectsSchema = schemaOf[api.ConfigEffects]("Effects", notes{
		"shown":            "The filter of the request's field show, with the current names of the groups to which it would be bound.",
		"effects.lost":     "The number of devices that the item stops covering.",
		"effects.dataLoss": "Describes the data that the change would delete.",
		"effects.counts":   "The estimated number of measurements, events, alarms and operations that would expire.",
	})
)

// reviewSelector returns warnings if a new selector takes devices away from an item, or selects less than it seems to. It must
// be called before the item is saved. The selector is nil if it does not change.
func (s *site) reviewSelector(r *http.Request, kind, name string, selector *string) []string {
	if selector == nil {
		return nil
	}
	return s.reviewPlan(r, api.ConfigPlan{Items: []api.ConfigItem{{Kind: kind, Name: name, Selector: *selector}}, SkipsExclusions: true})
}

// reviewPlan returns the warnings about a change that is about to be made.
func (s *site) reviewPlan(r *http.Request, plan api.ConfigPlan) []string {
	if s.Coverage == nil || !maySearch(r) {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), briefCheck)
	defer cancel()
	effects, err := s.Coverage.Preview(ctx, callerOf(r), plan)
	if err != nil {
		return []string{"The selected devices could not be counted in time."}
	}
	return effects.Warnings()
}

// watchFor returns nil if the caller may not learn about stored items.
func (s *site) watchFor(r *http.Request) *coverage.Watch {
	by := callerOf(r)
	if s.Coverage == nil || by.Scope.Limited() || !by.Permissions.Has(access.InventoryRead) {
		return nil
	}
	return s.Coverage.Watch(by)
}

// editAndWarn calls change, which edits a device, and adds a Warning header for each stored item that loses the device.
func (s *site) editAndWarn(w http.ResponseWriter, r *http.Request, id ids.Object, change func() error) error {
	watch := s.watchFor(r)
	err := watch.Edit(r.Context(), id, change)
	addWarningHeaders(w, watch.Warnings(r.Context()))
	return err
}

// removeAndWarn is editAndWarn for the deletion of a device.
func (s *site) removeAndWarn(w http.ResponseWriter, r *http.Request, id ids.Object, remove func() error) error {
	watch := s.watchFor(r)
	err := watch.Remove(r.Context(), id, remove)
	addWarningHeaders(w, watch.Warnings(r.Context()))
	return err
}

// regroupAndWarn calls change, which carries out a plan for groups, and adds a Warning header for each item that loses devices.
// If data would be lost, the plan needs a confirmation.
func (s *site) regroupAndWarn(w http.ResponseWriter, r *http.Request, plan api.ConfigPlan, change func() error) error {
	if s.Coverage == nil {
		return change()
	}
	err := s.Coverage.Confirm(r.Context(), callerOf(r), plan)
	if err != nil {
		return err
	}
	var warnings []string
	if r.Header.Get(api.PreviewedHeader) == "" && s.watchFor(r).MayLoseBy(r.Context(), plan) {
		warnings = s.reviewPlan(r, plan)
	}
	err = change()
	if errors.Is(err, api.ErrConflict) { // a concurrent change may have made this one harmful
		return cmp.Or(s.Coverage.Confirm(r.Context(), callerOf(r), plan), err)
	}
	if err == nil {
		addWarningHeaders(w, warnings)
	}
	return err
}

// linkPlan describes a change of an object's children.
func linkPlan(parent ids.Object, relation platform.Relation, removes bool, children ...ids.Object) (plan api.ConfigPlan) {
	if relation != platform.ChildAssets {
		return plan
	}
	for _, child := range children {
		plan.Links = append(plan.Links, api.ConfigLink{Group: parent, Member: child, Removed: removes})
	}
	return plan
}

// moveAndWarn moves a device to another tenant, and warns about the items that lose it.
func (s *site) moveAndWarn(w http.ResponseWriter, r *http.Request, id ids.Object, to string) error {
	move := func(erasures []api.ErasureEntry) error {
		return s.erasureAuditor(r)(r.Context(), erasures, func(ctx context.Context) error { return s.in(r).MoveDevice(ctx, id, to) })
	}
	if s.Coverage == nil {
		return move(nil)
	}
	warnings, err := s.Coverage.Move(r.Context(), id, to, move)
	addWarningHeaders(w, warnings)
	return err
}

func addWarningHeaders(w http.ResponseWriter, warnings []string) {
	const most = 25 // proxies limit the size of headers
	if len(warnings) > most {
		warnings = append(warnings[:most:most], "Further warnings have been omitted.")
	}
	for _, warning := range warnings {
		w.Header().Add("Warning", "299 - "+strconv.Quote(warning))
	}
}
