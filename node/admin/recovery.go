package admin

import (
	"context"
	"io"
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/recovery"
)

// Recovery is the service behind the routes for recovering a tenant's devices.
type Recovery interface {
	PlanRecovery(context.Context, *recovery.Request) (api.Plan, func(api.Consent) (recovery.Result, error), error)
	RecoverHistory(ctx context.Context, stream io.Reader, includesExisting bool) (recovery.HistoryResult, error)
}

// RecoveryRoutes returns the API routes that bring deleted devices back from a backup. Its argument looks up the service of a
// tenant.
func RecoveryRoutes(of func(tenant string) Recovery) RouteSet {
	return RouteSet{func(s *site) []route { return recoveryRoutes{s, of}.routes() }}
}

type recoveryRoutes struct {
	*site
	of func(tenant string) Recovery
}

func (x recoveryRoutes) routes() []route {
	return inArea("lwm2m", []route{
		{id: "recoverDevices", method: "POST", path: recovery.DevicesPath, serve: need(access.PlatformAdmin, x.recoverDevices), scope: denied,
			summary: "Bring deleted devices and their groups back from the records of a backup, as dormouse devices recover does",
			body:    recoveryRequestSchema, example: `{"backup":"2027-01-15T08:00:00Z"}`, answer: recoveryResultSchema,
			audit: "devices.recovered", changesMany: true, plans: true},
		{id: "recoverHistory", method: "POST", path: recovery.HistoryPath, serve: need(access.PlatformAdmin, x.recoverHistory), scope: denied,
			summary: "Store the history of recovered devices, in the form that docs/formats/recovery.md describes",
			parameters: []parameter{{name: "existing", schema: tree{"type": "boolean"},
				description: "Also add the missing history of devices that are not being recovered."}},
			form: tree{recovery.HistoryMedia: tree{}}, answer: recoveredHistorySchema, audit: "history.recovered", limit: fileTransfer},
	})
}

var (
	recoveryRequestSchema = schemaOf[recovery.Request]("RecoveryRequest", notes{
		"backup":                 "The time of the backup.",
		"tenantCreated":          "When the tenant in the backup was created. It is absent for the management tenant.",
		"devices.records":        "The stored records of an LwM2M device with decrypted keys, as docs/formats/recovery.md describes.",
		"devices.object":         "The stored record of a device that does not use LwM2M.",
		"devices.links.relation": "0 to 2 stand for childDevices, childAssets and childAdditions, and 3 to 5 for the corresponding parents.",
		"groups.object":          "The stored record of the group.",
		"groups.selected":        "The group returns even if none of the devices was in it.",
		"members":                "Members that a selected group has in the backup. Those that still exist rejoin the group if the recovery creates it again, unless they have joined another group or were erased since the backup.",
		"findPartners":           "The devices whose present predecessors and successors the result lists.",
		"existing":               "History will also be sent for the devices that exist.",
		"dryRun":                 "Only report what the request would do.",
		"withoutUnverifiedKeys":  "Devices return without the keys that may have been replaced after the backup.",
	})
	recoveryResultSchema = schemaOf[recovery.Result]("RecoveryResult", notes{
		"devices":     "The status of each device is returns, unfinished, exists, otherTenant or blocked.",
		"groups":      "The groups that are created again, or that an interrupted recovery has left unfinished.",
		"members":     "The number of existing devices and subgroups that rejoin a group.",
		"losses":      "The data that expires when the members rejoin.",
		"otherTenant": "The tenant in the backup was removed, and the present tenant only has the same ID.",
	})
	recoveredHistorySchema = schemaOf[recovery.HistoryResult]("RecoveredHistory", notes{
		"reports": "The number of events and alarms that were added.",
		"present": "The number of items that were left out because something is stored for their time.",
	})
)

func (x recoveryRoutes) recoverDevices(w http.ResponseWriter, r *http.Request) (answer, error) {
	body, err := readBodyUpTo(w, r, recovery.MaxRequest)
	if err != nil {
		return answer{}, err
	}
	var request recovery.Request
	err = decodeStrictJSON(body, &request)
	if err != nil {
		return answer{}, err
	}
	caller := callerOf(r)
	if caller.Tenant != access.Management {
		tenant, err := x.Access.Tenant(caller, caller.Tenant)
		if err != nil {
			return answer{}, err
		}
		request.IsOtherTenant = tenant.Created.UnixMilli() != request.TenantCreated.UnixMilli()
	}
	plan, apply, err := x.of(caller.Tenant).PlanRecovery(r.Context(), &request)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(consent api.Consent) (answer, error) {
		result, err := apply(consent)
		a, err := jsonAnswer("", result, err)
		a.signed = request.DryRun // it has changed nothing
		return a, err
	})
}

func (x recoveryRoutes) recoverHistory(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	includesExisting := q.bool("existing")
	if q.err != nil {
		return answer{}, q.err
	}
	result, err := x.of(callerOf(r).Tenant).RecoverHistory(r.Context(), r.Body, includesExisting)
	return jsonAnswer("", result, err)
}
