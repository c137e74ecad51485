package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/erasure"
)

// Eraser erases the data of devices. Package node/service/erasure implements and documents the methods.
type Eraser interface {
	PlanErasure(ctx context.Context, device ids.Object, request api.ErasureRequest) (*erasure.Plan, error)
	PlanErasureOfName(ctx context.Context, name string, request api.ErasureRequest) (*erasure.Plan, error)
	Apply(ctx context.Context, p *erasure.Plan, audit api.ErasureAuditor) (api.ErasureResult, error)
	Erasure(device ids.Object) (api.DeviceErasure, error)
	List(ctx context.Context, after string) (api.ErasureList, error)
	PlanRepetition(erasures []api.Erasure, creation erasure.TenantCreation) (*erasure.Repetition, error)
	Repeat(ctx context.Context, p *erasure.Repetition, audit api.ErasureAuditor) (api.RepeatedErasures, error)
}

// ErasureRoutes returns the API routes that erase the data of devices. Its argument looks up the service of a tenant.
func ErasureRoutes(of func(tenant string) Eraser) RouteSet {
	return RouteSet{func(s *site) []route { return erasureRoutes{s, of}.routes() }}
}

type erasureRoutes struct {
	*site
	of func(tenant string) Eraser
}

const (
	eraseExample  = `{"until":"2020-10-14T00:00:00+02:00","zone":"Europe/Berlin"}`
	repeatExample = `{"erasures":[{"tenant":"management","endpoint":"meter-1","source":"4711",` +
		`"until":"2020-10-13T22:00:00Z","erasedAt":"2020-10-20T08:00:00Z"}]}`
)

func (x erasureRoutes) routes() []route {
	const path = platform.DevicesPath + "/{id}/" + api.ErasureResource
	const repeating = access.PlatformAdmin | access.DeviceAdmin | access.TenantRead
	return inArea("lwm2m", []route{
		{id: "getErasure", method: "GET", path: path, scope: filtered, serve: need(access.InventoryRead, withInput(x.deviceNamed, x.get)),
			summary: "Show up to which time the data of a device has been erased", answer: deviceErasureSchema},
		{id: "eraseDevice", method: "POST", path: path, scope: denied, serve: need(access.DeviceAdmin, withJSON(x.erase)),
			summary: "Erase what a device has reported and done before a time", quotaFree: true, plans: true,
			body: erasureRequestSchema, example: eraseExample, answer: erasureResultSchema},
		{id: "listErasures", method: "GET", path: api.ErasuresPath, area: "cluster", scope: denied, serve: need(access.Backup, x.list),
			summary: "List up to which time the data of devices has been erased, in all tenants", answer: erasureListSchema,
			parameters: []parameter{{name: "after", schema: tree{"type": "string"}, description: "The field after of the previous page."}}},
		{id: "repeatErasures", method: "POST", path: api.ErasuresPath, area: "cluster", scope: denied, serve: need(repeating, withJSON(x.repeat)),
			summary: "Repeat those of the listed erasures that a restored cluster lacks", quotaFree: true, changesMany: true, plans: true,
			body: erasureListSchema, example: repeatExample, answer: repeatedErasuresSchema, audit: "erasures.repeated"},
	})
}

var (
	erasureRequestSchema = schemaOf[api.ErasureRequest]("ErasureRequest", notes{
		"until":   "The data before this time is erased. It must not lie in the future.",
		"zone":    "The time zone in which the confirmation shows the time, such as Europe/Berlin.",
		"deleted": "The path may hold the endpoint name of a device that has been deleted.",
		"includeReplaced": "Also erases the devices that this one has replaced. If they have data from before that time, the " +
			"request needs either this field or spareReplaced.",
		"spareReplaced": "Keeps the data of the devices that this one has replaced.",
	})
	deviceErasureSchema = schemaOf[api.DeviceErasure]("DeviceErasure", notes{
		"until":             "The data before this time is erased. The field is absent if nothing has been erased.",
		"unfinished":        "The server is still erasing the data, and finishes by itself.",
		"discardedReadings": "The readings that have arrived since, and were discarded because they lie before that time.",
	})
	erasureResultSchema = schemaOf[api.ErasureResult]("ErasureResult", notes{
		"unfinished": "The server is still erasing the data, and finishes by itself.",
		"erased":     "What this request erases.",
		"replaced":   "The endpoint names of the replaced devices that were included.",
		"noDevice":   "The tenant has no device with this endpoint name. The cut-off applies to archives and to data that arrives later.",
	})
	erasureListSchema = schemaOf[api.ErasureList]("ErasureList", notes{
		"erasures.until":         "The data before this time is erased. The field is absent for a device that has only moved.",
		"erasures.formerTenants": "The tenants out of which the device has moved. The erasure also applies to what they have archived.",
		"erasures.misdated":      "The later dates whose data an erasure has removed too, because a fast clock had dated it ahead.",
		"after":                  "The query parameter that selects the next page. It is absent on the last page.",
	})
	repeatedErasuresSchema = schemaOf[api.RepeatedErasures]("RepeatedErasures", notes{
		"repeated": "The erasures that the cluster lacked. They finish in the background.",
	})
)

func (x erasureRoutes) get(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	_, err := x.in(r).Rhythm(r.Context(), id) // fails unless the caller may see the device
	if err != nil {
		return answer{}, err
	}
	state, err := x.of(callerOf(r).Tenant).Erasure(id)
	return jsonAnswer("", state, err)
}

func (x erasureRoutes) erase(_ http.ResponseWriter, r *http.Request, wanted api.ErasureRequest) (answer, error) {
	eraser := x.of(callerOf(r).Tenant)
	var p *erasure.Plan
	id, err := x.deviceNamed(r)
	if err == nil {
		p, err = eraser.PlanErasure(r.Context(), id, wanted)
	}
	if wanted.Deleted && errors.Is(err, api.ErrNotFound) {
		p, err = eraser.PlanErasureOfName(r.Context(), r.PathValue("id"), wanted)
	}
	if err != nil {
		return answer{}, err
	}
	return planned(p.Plan, func(api.Consent) (answer, error) {
		result, err := eraser.Apply(r.Context(), p, x.erasureAuditor(r))
		return jsonAnswer("", result, err)
	})
}

func (x erasureRoutes) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	after := q.text("after")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := x.of(callerOf(r).Tenant).List(r.Context(), after)
	return jsonAnswer("", list, err)
}

func (x erasureRoutes) repeat(_ http.ResponseWriter, r *http.Request, list api.ErasureList) (answer, error) {
	creation := func(id string) (time.Time, bool, error) {
		tenant, err := x.Access.Tenant(callerOf(r), id)
		if errors.Is(err, api.ErrNotFound) {
			return time.Time{}, false, nil
		}
		return tenant.Created, err == nil, err
	}
	eraser := x.of(callerOf(r).Tenant)
	p, err := eraser.PlanRepetition(list.Erasures, creation)
	if err != nil {
		return answer{}, err
	}
	return planned(p.Plan, func(api.Consent) (answer, error) {
		done, err := eraser.Repeat(r.Context(), p, x.erasureAuditor(r))
		return jsonAnswer("", done, err)
	})
}

// erasureAuditor returns the auditor for the erasures of a request. If an erasure fails, a second entry says so.
func (s *site) erasureAuditor(r *http.Request) api.ErasureAuditor {
	return s.erasureAuditorWith(r, s.Access.RecordFirst)
}

// erasureAuditorWith is erasureAuditor with another function that commits the entries.
func (s *site) erasureAuditorWith(r *http.Request, recordFirst func(context.Context, *access.Principal, []access.Record) error) api.ErasureAuditor {
	return func(ctx context.Context, entries []api.ErasureEntry, erase func(context.Context) error) error {
		if len(entries) == 0 {
			return erase(ctx)
		}
		var records []access.Record
		for _, e := range entries {
			records = append(records, access.Record{Activity: "device.erased", What: platform.DeviceAddress(e.Device.String(), api.ErasureResource), After: e})
		}
		// A client that disconnects must not separate the entries from their erasure.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Timeout)
		defer cancel()
		err := recordFirst(ctx, callerOf(r), records)
		if err == nil {
			err = erase(ctx)
		} else if !errors.Is(err, api.ErrFull) {
			s.Logger.Error("an erasure was refused, because its audit record could not be written", "who", callerOf(r).Actor(), "error", err)
			err = api.Refuse(api.ErrBusy, "The erasure has not begun, because its audit entry could not be written. Try again later.")
		}
		if err != nil { // even entries whose commit has failed may reach the log
			for _, record := range records {
				record.Activity = "device.erasureFailed"
				s.audit(r, record)
			}
		}
		return err
	}
}
