package admin

import (
	"fmt"
	"net/http"

	"dormouse/node/api"
	"dormouse/node/service/schedules"
	"dormouse/node/view"
)

// scheduleHandlers holds the HTTP handlers of the routes for the runs of schedules.
type scheduleHandlers struct {
	site    *site
	service *schedules.Service
}

// ScheduleRoutes returns the API routes for recurring commands and their runs.
func ScheduleRoutes(service *schedules.Service) RouteSet {
	kind := schedules.Kind
	one := DefinitionPattern(&kind.Description)
	return RouteSet{func(s *site) []route {
		h := scheduleHandlers{s, service}
		return inArea(kind.Area, append(definitionRoutes(s, kind, service, map[string]*schema{"lastRun": scheduleRunSchema}), []route{
			{id: "listScheduleRuns", method: "GET", path: one + "/runs", serve: need(kind.Reads, h.runs), scope: denied,
				summary: "List the runs of a schedule, newest first; paged by cursor only, without totals",
				query:   cursorParams, parameters: cursorOnlyParameters, answer: pageSchema("runs", scheduleRunSchema)},
			{id: "runSchedule", method: "POST", path: one + "/runs", serve: need(schedules.ChangePermissions, h.runNow), scope: denied, quotaFree: true,
				summary: "Start a run now, which first cancels the waiting commands of the previous run",
				status:  http.StatusCreated, answer: scheduleRunSchema, audit: "schedule.started", plans: true},
		}...))
	}}
}

var scheduleRunSchema = schemaOf[schedules.Run]("ScheduleRun", notes{
	"outcome":         "unknown means that the run was due between a backup and the restore of that backup.",
	"due":             "Omitted for a run that a user has started.",
	"earlier":         "The number of runs directly before this one that have the same outcome, and are not listed.",
	"reason":          "Why the run was blocked, or why its devices could not be selected.",
	"bulkOperationId": "Present for the last 30 runs that have started.",
	"devices.skipped": "The devices that got no operation, or have been deleted.",
}).enum("outcome", "started missed blocked unknown")

func (h scheduleHandlers) runs(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(defaultDevicePageSize)
	if p := g.page(); p.Total || p.Skip > 0 && p.Cursor == "" {
		q.fault("this list does not support page numbers or totals: follow the next link to get earlier runs")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := h.service.Runs(r.Context(), callerOf(r).Tenant, r.PathValue("schedule"), g.page())
	return pageOf(r, "runs", "", g, list, appendJSON, err)
}

// runNow starts no second run for a request with the same Idempotency-Key header.
func (h scheduleHandlers) runNow(_ http.ResponseWriter, r *http.Request) (answer, error) {
	name := r.PathValue("schedule")
	key, err := keyOf(r, schedules.RunsAddress(name), nil)
	if err != nil {
		return answer{}, err
	}
	p, err := h.service.PlanRun(r.Context(), callerOf(r), name)
	if err != nil {
		return answer{}, err
	}
	plan := api.Plan{
		Summary:  fmt.Sprintf("This cancels the waiting commands of the previous run, and sends “%s” to all selected devices.", commandOf(&p.Review)),
		Versions: map[string]string{"schedule/" + name: p.Version},
	}
	hazards := h.site.planHazards(r, &p.Review, mayBindToken(r))
	if hazards.Summary == "" && mayBindToken(r) {
		isBound := !view.OnlyReads(p.Review.Operation)
		selected := h.site.findRun(r, &p.Review, isBound)
		plan.Summary += " " + describeSelected("a run", selected)
		if isBound {
			plan.Selected = selected
		}
	}
	plan.Add(hazards)
	return planned(plan, func(api.Consent) (answer, error) {
		run, err := h.service.RunNow(r.Context(), callerOf(r), &p, key)
		a, err := jsonAnswer("", run, err)
		return a.createdAt(r, schedules.RunsAddress(name)), err
	})
}
