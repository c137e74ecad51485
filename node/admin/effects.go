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
	"dormouse/node/service/definitions"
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
			body:    plannedChangesSchema(), example: example, answer: effectsSchema,
		}})
	}}
}

func plannedChangesSchema() *schema {
	declared := declaredKinds(func(kind *definitions.Description) bool { return kind.Selects })
	return schemaOf[api.ConfigPlan]("PlannedChanges", notes{
		"items.selector": "The filter of an alarm rule, a schedule or a subscription, or the query of a report.",
		"items.filters":  "The filters of a mapping's decoders.",
		"show":           "Asks only how a search filter, which is given as the selector, would be shown once it was saved in this item.",
		"items.rule":     "A retention rule. It stands for all stored rules that select the same data.",
		"groups":         "The groups to remove, and the groups to create, with any unused IDs.",
		"links":          "The devices and groups that join or leave groups.",
		"undo":           "The new device of a replacement that is to be undone.",
	}).enum("items.kind", "rules subscriptions retention mappings "+declared)
}

var effectsSchema = schemaOf[api.ConfigEffects]("Effects", notes{
	"shown":            "The filter of the request's field show, with the current names of the groups to which it would be bound.",
	"effects.lost":     "The number of devices that the item stops covering.",
	"effects.dataLoss": "Describes the data that the change would delete.",
	"effects.counts":   "The estimated number of measurements, events, alarms and operations that would expire.",
})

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

// planRegrouping returns the data that changes of groups would lose, with a notice for each stored item that would lose devices.
func (s *site) planRegrouping(r *http.Request, changes api.ConfigPlan) (api.Plan, error) {
	if s.Coverage == nil {
		return api.Plan{}, nil
	}
	plan, err := s.Coverage.PlanRegrouping(r.Context(), callerOf(r), changes)
	if err == nil && r.Header.Get(api.PreviewedHeader) == "" && s.watchFor(r).MayLoseBy(r.Context(), changes) {
		plan.Notices = s.reviewPlan(r, changes)
	}
	return plan, err
}

// planExpiry returns the plan for a change that causes the given loss, if any, to the sources.
func (s *site) planExpiry(r *http.Request, loss api.ConfigEffect, sources []ids.Object, apply func(api.Consent) (answer, error)) (answer, error) {
	if s.Coverage == nil {
		return planned(api.Plan{Effects: api.Expiring(loss)}, apply)
	}
	plan, err := s.Coverage.PlanExpiry(r.Context(), callerOf(r), sources, loss)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, apply)
}

// changeGroups returns the plan for changes of groups, which apply carries out.
func (s *site) changeGroups(r *http.Request, changes api.ConfigPlan, apply func(api.Consent) (answer, error)) (answer, error) {
	plan, err := s.planRegrouping(r, changes)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(consent api.Consent) (answer, error) {
		a, err := apply(consent)
		if errors.Is(err, api.ErrConflict) { // a concurrent change may have made this one harmful
			again, _ := s.planRegrouping(r, changes) // after a failure, the first error stands
			return a, cmp.Or(consent.Require(again.Effects...), err)
		}
		return a, err
	})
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

// planMove returns the plan for moving devices to another tenant, and the function that moves one of them with its end devices.
func (s *site) planMove(r *http.Request, devices []ids.Object, to string) (api.Plan, func(context.Context, ids.Object) error, error) {
	var plan coverage.MovePlan
	err := s.requireUpgradedNodes(r.Context(), "move devices to another tenant") // an older node would hand over secrets
	if err == nil && s.Coverage != nil {
		plan, err = s.Coverage.PlanMove(r.Context(), devices, to)
	}
	move := func(ctx context.Context, id ids.Object) error {
		if err := plan.CheckEndDevices(id); err != nil {
			return err
		}
		return s.erasureAuditor(r)(ctx, plan.Erasures[id], func(ctx context.Context) error { return s.in(r).MoveDevice(ctx, id, to) })
	}
	return plan.Plan, move, err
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
