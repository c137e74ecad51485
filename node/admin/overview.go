package admin

import (
	"net/http"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// overviewRoutes returns the API routes for summaries and actions that cover all devices of a tenant. The
// argument upkeep stores the tenant's maintenance settings, such as dismissed problems, and writes the audit
// entries for them. If upkeep is nil, the routes that need it are omitted.
func (s *site) overviewRoutes(upkeep api.Upkeep) []route {
	o := overview{s, upkeep}
	routes := []route{
		{id: "cancelOperations", method: "POST", path: api.CancelOperationsPath, serve: need(access.InventoryRead|access.OperationCreate, withJSON(s.cancelOperations)), scope: denied,
			summary: "Cancel the PENDING operations of all devices that match a search filter; " +
				"repeat the request while the response's field more is true",
			body: shared("CancelOperations"), example: cancelExample, answer: cancelledSchema, audit: "operations.cancelled", quotaFree: true, plans: true},
		{id: "getOverview", method: "GET", path: api.OverviewPath, serve: need(access.InventoryRead, o.get), scope: denied,
			summary: "Show the fleet's problems grouped by what the affected devices have in common, the " +
				"check-ins per hour, and counts of device states and operations",
			answer: overviewSchema},
	}
	if upkeep != nil {
		routes = append(routes, []route{
			{id: "getSweep", method: "GET", path: api.SweepPath, serve: need(access.OperationRead, o.getSweep), scope: denied,
				summary: "Show whether operations that stay EXECUTING for too long are automatically marked as failed", answer: sweepSchema},
			{id: "setSweep", method: "PUT", path: api.SweepPath, serve: need(access.DeviceAdmin, o.putSweep), scope: denied,
				summary: "Enable or disable the tenant's daily sweep that marks stuck operations as failed", body: sweepSchema, example: sweepExample, answer: sweepSchema,
				quotaFree: true},
			{id: "putProblemAside", method: "PUT", path: api.AsidePath, serve: need(access.InventoryWrite, o.dismissProblem), scope: denied,
				summary: "Dismiss a problem from the overview, permanently or until a specified time, or restore it", body: shared("AsideChange"), example: asideExample,
				quotaFree: true},
		}...)
	}
	if s.Telemetry != nil {
		routes = append(routes, route{id: "listAlarmGroups", method: "GET", path: api.AlarmGroupsPath, serve: need(access.DataRead, o.getAlarmGroups), scope: filtered,
			summary: "Count the alarms that are not cleared, by severity and type", parameters: []parameter{groupParameter}, answer: alarmGroupsSchema})
	}
	return inArea("lwm2m", routes)
}

var (
	overviewSchema = schemaOf[api.Overview]("Overview", notes{
		"approximate":             "True if a problem may affect more devices than its count shows.",
		"checkIns":                "The number of devices that check in per hour: 12 hours up to and including the current hour, and the next 12 hours.",
		"halfAwakeBy":             "By this time, half of the sleeping devices will have checked in.",
		"operations":              "Counts of operations. Included only if the caller may read operations.",
		"operations.open":         "The number of unfinished operations, by the state of their device.",
		"operations.halfOutBy":    "By this time, half of the operations for sleeping devices will have been sent.",
		"operations.done":         "The number of successful operations among those created in the last 24 hours.",
		"operations.more":         "True if there are more successful and failed operations than were counted.",
		"blockedSchedules":        "The schedules that are blocked, or that a restore has paused. Included only if the caller may read operations.",
		"blockedSchedules.partly": "True if the runs start, but end before they have reached all devices.",

		"fullHandshakes":                 "The devices that make a full DTLS or TLS handshake on more than half of their wake-ups. Omitted if there are none.",
		"fullHandshakes.devices":         "Up to 20 of these devices, by descending percentage and then by name.",
		"fullHandshakes.devices.percent": "The percentage of the device's recent wake-ups that had a full handshake.",
	}).member("problems", problemSchema)
	alarmGroupsSchema = schemaOf[api.AlarmGroups]("AlarmGroups", notes{
		"groups.active": "The number of alarms in the group that are not acknowledged.",
		"unlisted":      "The alarms that are in none of the groups because there are too many types, by severity.",
	})
	sweepSchema     = schemaOf[api.Sweep]("Sweep", notes{"starvedAfter": "The number of seconds after which an unchanged EXECUTING operation counts as stuck. 0 means never."}).require("enabled")
	cancelledSchema = schemaOf[api.Cancelled]("Cancelled", notes{"warnings": warningsNote})
	problemSchema   = schemaOf[api.Problem]("Problem", notes{
		"kind":   "The kind of problem. unlisted means that the devices were rejected and have never been registered.",
		"cause":  "The cause of the rejection, if the devices were rejected.",
		"among":  "The total number of devices that have the property which the affected devices share.",
		"filter": "A search filter that selects the affected devices.",
	}).enum("kind", "late lost refused unlisted notResponding")
)

const (
	asideExample = `{"id":"late cell:262-01-4711","aside":true,"until":"2099-01-01T06:00:00Z"}`
	sweepExample = `{"enabled":false}`
)

type overview struct {
	*site
	upkeep api.Upkeep
}

// get responds with the fleet overview, in which dismissed problems are marked. It omits the operation
// counts if the caller may not read operations.
func (o overview) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	all, err := o.in(r).Overview(r.Context())
	if err != nil {
		return answer{}, err
	}
	if !callerOf(r).Permissions.Has(access.OperationRead) {
		all.Operations = nil
	} else if o.BlockedSchedules != nil {
		all.BlockedSchedules, err = o.BlockedSchedules(r.Context(), callerOf(r).Tenant)
		if err != nil {
			return answer{}, err
		}
	}
	if o.upkeep != nil {
		asideOf, err := o.upkeep.Asides(callerOf(r))
		if err != nil {
			return answer{}, err
		}
		all.Problems = slices.Clone(all.Problems)
		for i := range all.Problems {
			all.Problems[i].Aside = asideOf(all.Problems[i].ID)
		}
	}
	return jsonAnswer("", all, nil)
}

func (o overview) getAlarmGroups(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selected := o.withSubgroups(r, q, o.readGroup(r, q))
	if q.err != nil {
		return answer{}, q.err
	}
	if selected == nil {
		groups, err := o.telemetry(r).AlarmGroups(r.Context())
		return jsonAnswer("", groups, err)
	}
	groups, err := o.telemetry(r).AlarmGroupsIn(r.Context(), selected)
	return jsonAnswer("", groups, err)
}

// dismissProblem handles a request to dismiss a problem shown in the fleet overview, either permanently or until a
// given time. The request can also undo a dismissal.
func (o overview) dismissProblem(w http.ResponseWriter, r *http.Request) (answer, error) {
	var wanted api.AsideChange
	var aside *api.Aside
	switch err := readStrictJSON(w, r, &wanted); {
	case err != nil:
		return answer{}, err
	case wanted.ID == "" || wanted.Aside == nil:
		return answer{}, api.Refuse(api.ErrUnprocessable, "To dismiss or restore a problem on the overview, the request body must have the fields \"id\" and \"aside\", as in %s.", asideExample)
	case !wanted.Until.IsZero() && wanted.Until.Before(time.Now()):
		return answer{}, api.Refuse(api.ErrUnprocessable, "The field %q, which specifies how long the problem stays dismissed, must not be a time in the past.", platform.Field("until"))
	case *wanted.Aside:
		aside = &api.Aside{By: callerOf(r).User, Until: wanted.Until.UTC()}
	}
	return answer{}, o.upkeep.SetAside(r.Context(), callerOf(r), wanted.ID, aside)
}

func (o overview) getSweep(_ http.ResponseWriter, r *http.Request) (answer, error) {
	sweep, err := o.upkeep.Sweep(callerOf(r))
	return jsonAnswer("", sweep, err)
}

// putSweep enables or disables the daily job that fails a tenant's operations that are stuck in EXECUTING. It
// rejects a change of the time limit, the field "starvedAfter", because that limit is a setting of the node.
func (o overview) putSweep(w http.ResponseWriter, r *http.Request) (answer, error) {
	present, err := o.upkeep.Sweep(callerOf(r))
	if err != nil {
		return answer{}, err
	}
	wanted := present
	if err := readStrictJSON(w, r, &wanted); err != nil {
		return answer{}, err
	}
	if wanted.StarvedAfter != present.StarvedAfter {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The field %s (the time after which an operation counts as stuck) cannot be changed with this request. "+
			"Change the node setting --starved-after instead.", platform.Field("starvedAfter"))
	}
	return jsonAnswer("", wanted, o.upkeep.SetSweep(r.Context(), callerOf(r), wanted.Enabled))
}
