package admin

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// overviewRoutes serves what concerns a whole fleet. upkeep writes its own audit entries;
// where it is nil, its addresses are missing.
func (s *site) overviewRoutes(mux *http.ServeMux, upkeep backend.Upkeep) {
	o := overview{s, upkeep}
	routes := map[string]methods{
		backend.OverviewPath: {http.MethodGet: need(access.InventoryRead, o.get)},
		backend.CancelOperationsPath: {
			http.MethodPost: need(access.InventoryRead|access.OperationCreate, s.cancelOperations).audited("operations.cancelled", nil),
		},
	}
	if upkeep != nil {
		routes[backend.AsidePath] = methods{http.MethodPut: need(access.InventoryWrite, o.putAside)}
		routes[backend.SweepPath] = methods{
			http.MethodGet: need(access.OperationRead, o.getSweep),
			http.MethodPut: need(access.DeviceAdmin, o.putSweep),
		}
	}
	if s.reported != nil {
		routes[backend.AlarmGroupsPath] = methods{http.MethodGet: need(access.DataRead, o.getAlarmGroups)}
	}
	for pattern, m := range routes {
		s.mount(mux, pattern, resource{area: "lwm2m", methods: m}, s.bounded)
	}
}

const (
	asideExample = `{"id":"late cell:262-01-4711","aside":true,"until":"2099-01-01T06:00:00Z"}`
	sweepExample = `{"enabled":false}`
)

var overviewPages = map[string]page{
	"GET " + backend.OverviewPath: {
		does:   "What is wrong, grouped by what the devices share; check-ins by the hour; counts of states and operations",
		answer: "Overview",
	},
	"PUT " + backend.AsidePath: {
		does: "Put a problem of the overview aside, until a time or for good, or bring it back",
		body: "AsideChange", example: asideExample,
	},
	"GET " + backend.AlarmGroupsPath: {does: "Count the alarms that are not cleared, by severity and type", answer: "AlarmGroups"},
	"GET " + backend.SweepPath:       {does: "Show whether operations are failed that are EXECUTING for too long", answer: "Sweep"},
	"PUT " + backend.SweepPath: {
		does: "Switch the sweep of starved operations on or off for the tenant",
		body: "Sweep", example: sweepExample, answer: "Sweep",
	},
	"POST " + backend.CancelOperationsPath: {
		does: "Cancel the PENDING operations of all devices that filter words find; repeat it while the answer says more",
		body: "CancelOperations", example: cancelExample, answer: "Cancelled",
	},
}

type overview struct {
	*site
	upkeep backend.Upkeep
}

func (o overview) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	all, err := o.in(r).Overview(r.Context())
	if err != nil {
		return answer{}, err
	}
	if !callerOf(r).Permissions.Has(access.OperationRead) {
		all.Operations = nil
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
	groups, err := o.telemetry(r).AlarmGroups(r.Context())
	return jsonAnswer("", groups, err)
}

// readLike reads a JSON body that has no other members than into. A refusal shows the example.
func readLike(w http.ResponseWriter, r *http.Request, example string, into any) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "The body is not like %s: %v.", example, err)
	}
	return nil
}

func (o overview) putAside(w http.ResponseWriter, r *http.Request) (answer, error) {
	var wanted struct {
		ID    string
		Aside *bool
		Until time.Time
	}
	var aside *backend.Aside
	switch err := readLike(w, r, asideExample, &wanted); {
	case err != nil:
		return answer{}, err
	case wanted.ID == "" || wanted.Aside == nil:
		return answer{}, backend.Refuse(backend.ErrUnprocessable, "The body needs id and aside, as in %s.", asideExample)
	case !wanted.Until.IsZero() && wanted.Until.Before(time.Now()):
		return answer{}, backend.Refuse(backend.ErrUnprocessable, "until is in the past.")
	case *wanted.Aside:
		aside = &backend.Aside{By: callerOf(r).User, Until: wanted.Until.UTC()}
	}
	return answer{}, o.upkeep.SetAside(r.Context(), callerOf(r), wanted.ID, aside)
}

func (o overview) getSweep(_ http.ResponseWriter, r *http.Request) (answer, error) {
	sweep, err := o.upkeep.Sweep(callerOf(r))
	return jsonAnswer("", sweep, err)
}

func (o overview) putSweep(w http.ResponseWriter, r *http.Request) (answer, error) {
	present, err := o.upkeep.Sweep(callerOf(r))
	if err != nil {
		return answer{}, err
	}
	wanted := present
	if err := readLike(w, r, sweepExample, &wanted); err != nil {
		return answer{}, err
	}
	if wanted.StarvedAfter != present.StarvedAfter {
		return answer{}, backend.Refuse(backend.ErrUnprocessable, "starvedAfter is a setting of the nodes: --starved-after.")
	}
	return jsonAnswer("", wanted, o.upkeep.SetSweep(r.Context(), callerOf(r), wanted.Enabled))
}
