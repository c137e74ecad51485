package admin

import (
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/service/schedules"
)

// scheduleHandlers holds the HTTP handlers of the routes for recurring commands.
type scheduleHandlers struct {
	site    *site
	service *schedules.Service
}

const scheduleExample = `{"name":"battery","command":"read /3/0/9","filter":"*","cron":"30 2 * * *","timeZone":"Europe/Berlin"}`

// ScheduleRoutes returns the API routes for recurring commands. The service's store writes the audit entries for
// changed definitions.
func ScheduleRoutes(service *schedules.Service) RouteSet {
	const one = schedules.Path + "/{schedule}"
	read := func(do handler) guarded { return need(access.OperationRead, do) }
	change := func(do handler) guarded { return need(schedules.ChangePermissions, do) }
	return RouteSet{func(s *site) []route {
		h := scheduleHandlers{s, service}
		return inArea("devicecontrol", []route{
			{id: "listSchedules", method: "GET", path: schedules.Path, serve: read(withInput(pagingOf, h.list)), scope: denied,
				summary: "List the schedules of recurring commands, with their next runs and their last one",
				query:   pagingParams, answer: pageSchema("schedules", scheduleSchema)},
			{id: "createSchedule", method: "POST", path: schedules.Path, serve: change(withJSON(h.create)), scope: denied,
				summary: "Create a schedule, which starts a bulk operation at the times of a cron expression",
				body:    scheduleChangeSchema, example: scheduleExample, status: http.StatusCreated, answer: scheduleSchema},
			{id: "getSchedule", method: "GET", path: one, serve: read(h.get), scope: denied,
				summary: "Show a schedule with its next runs and its last one", answer: scheduleSchema},
			{id: "updateSchedule", method: "PUT", path: one, serve: change(withJSON(h.update)), scope: denied, quotaFree: true,
				summary: "Change, pause or resume a schedule; omitted fields keep their values",
				body:    scheduleChangeSchema, example: `{"paused":true}`, answer: scheduleSchema},
			{id: "deleteSchedule", method: "DELETE", path: one, serve: change(h.remove), scope: denied,
				summary: "Remove a schedule, and cancel its waiting commands"},
			{id: "listScheduleRuns", method: "GET", path: one + "/runs", serve: read(h.runs), scope: denied,
				summary: "List the runs of a schedule, newest first; paged by cursor only, without totals",
				query:   cursorParams, parameters: cursorOnlyParameters, answer: pageSchema("runs", scheduleRunSchema)},
			{id: "runSchedule", method: "POST", path: one + "/runs", serve: change(h.runNow), scope: denied, quotaFree: true,
				summary: "Start a run now, which first cancels the waiting commands of the previous run",
				status:  http.StatusCreated, answer: scheduleRunSchema, audit: "schedule.started"},
		})
	}}
}

var (
	scheduleRunSchema = schemaOf[schedules.Run]("ScheduleRun", notes{
		"outcome":         "unknown means that the run was due between a backup and the restore of that backup.",
		"due":             "Omitted for a run that a user has started.",
		"earlier":         "The number of runs directly before this one that have the same outcome, and are not listed.",
		"reason":          "Why the run was blocked, or why its devices could not be selected.",
		"bulkOperationId": "Present for the last 30 runs that have started.",
		"devices.skipped": "The devices that got no operation, or have been deleted.",
	}).enum("outcome", "started missed blocked unknown")
	scheduleChangeSchema = schemaOf[schedules.Change]("ScheduleChange", notes{
		"": "A new schedule requires name, command, cron, and either group or filter. An empty text selects a field's " +
			"default. The fields that describe the state are ignored. Unless paused is the only field, the caller becomes the editor.",
		"command": "The device commands, one on each line.",
		"group":   "The ID of a group, whose subgroups are included.",
		"filter":  "A search filter that selects the devices, or * for all devices.",
		"cron": "The minute, hour, day of the month, month and day of the week, such as 30 2 * * *. " +
			"An expression that runs at other times than it seems to say, such as */90 * * * *, is rejected with advice.",
		"timeZone":       "The time zone of the cron expression. The default is UTC.",
		"includeUnknown": includeUnknownNote,
		"maxDelay":       "How late a run may start. The default is 1h.",
		"expiresAfter":   "How long after the start of a run its commands expire. By default, they expire when the next run is due.",
		"spacing":        "The delay between one device and the next. The default is 1ms.",
	}).member("lastRun", scheduleRunSchema)
	scheduleSchema = schemaOf[schedules.Schedule]("Schedule", notes{
		"groupPath": "The path of the group. If the group is gone, this is its path at the time when the schedule was saved.",
		"reason":    "Why the schedule is paused or blocked.",
		"editor":    "The user who saved the schedule last, and with whose current rights it runs.",
		"warnings":  warningsNote,
	}).enum("state", "active paused blocked").member("lastRun", scheduleRunSchema)
)

func (h scheduleHandlers) list(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := h.service.List(r.Context(), callerOf(r).Tenant)
	return sortedPageOf(r, "schedules", "", g, all, func(one *schedules.Schedule) string { return one.Name }, err)
}

// review asks for the confirmations of a bulk operation. It also asks if the filter selects no device at present, because
// nobody can confirm the later runs.
func (h scheduleHandlers) review(r *http.Request) schedules.Review {
	return func(d *schedules.Definition) ([]string, error) {
		result := h.site.reviewSelection(r, d.Filter)
		_, notes := h.site.findSpared(r, d.Filter, d.IncludeUnknown)
		result.Warnings = append(result.Warnings, notes...)
		if onlyReads(d.Prototype()) {
			return result.Warnings, nil
		}
		return result.Warnings, result.RequireConfirmation(r.Context())
	}
}

func (h scheduleHandlers) create(_ http.ResponseWriter, r *http.Request, c schedules.Change) (answer, error) {
	made, err := h.service.Create(r.Context(), callerOf(r), c, h.review(r))
	a, err := jsonAnswer("", made, err)
	return a.createdAt(r, schedules.Address(c.Name)), err
}

func (h scheduleHandlers) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	one, err := h.service.Get(r.Context(), callerOf(r).Tenant, r.PathValue("schedule"))
	return jsonAnswer("", one, err)
}

func (h scheduleHandlers) update(_ http.ResponseWriter, r *http.Request, c schedules.Change) (answer, error) {
	changed, err := h.service.Update(r.Context(), callerOf(r), r.PathValue("schedule"), c, h.review(r))
	return jsonAnswer("", changed, err)
}

func (h scheduleHandlers) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.service.Remove(r.Context(), callerOf(r), r.PathValue("schedule"))
}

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
	run, err := h.service.RunNow(r.Context(), callerOf(r), name, key)
	a, err := jsonAnswer("", run, err)
	return a.createdAt(r, schedules.RunsAddress(name)), err
}
