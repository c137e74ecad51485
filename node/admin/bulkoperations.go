package admin

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/view"
)

const (
	mediaBulkOperation  = "bulkoperation"
	mediaBulkOperations = "bulkoperationcollection"
)

// bulkOperations is a function that returns the bulk operation service of a tenant. Its methods are the
// HTTP handlers of the bulk operation routes.
type bulkOperations func(tenant string) api.BulkOperations

func (b bulkOperations) of(r *http.Request) api.BulkOperations { return b(callerOf(r).Tenant) }

// BulkOperationRoutes returns the API routes for bulk operations. Its argument looks up the bulk operation
// service of a tenant.
func BulkOperationRoutes(of func(tenant string) api.BulkOperations) RouteSet {
	return RouteSet{bulkOperations(of).routes}
}

// routes declares the API routes for bulk operations.
func (b bulkOperations) routes(s *site) []route {
	create := func(w http.ResponseWriter, r *http.Request) (answer, error) { return b.create(s, w, r) }
	update := func(w http.ResponseWriter, r *http.Request, id int64) (answer, error) { return b.update(s, w, r, id) }
	return inArea("devicecontrol", []route{
		{id: "listBulkOperations", method: "GET", path: platform.BulkOperationsPath, serve: need(access.OperationRead, b.list), scope: denied,
			summary: "List bulk operations", query: pagingParams + "dateFrom dateTo revert", answer: pageSchema("bulkOperations", bulkOperationSchema),
			parameters: bulkParameters},
		{id: "createBulkOperation", method: "POST", path: platform.BulkOperationsPath, serve: need(access.InventoryRead|access.OperationCreate, create), scope: denied,
			summary: "Create a bulk operation: one operation for each device in a group, a search result or a list", body: bulkRequestSchema,
			example: `{"filter":"state:late","creationRamp":0.5,"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}}}`, status: http.StatusCreated,
			answer: bulkOperationSchema, audit: "bulkOperation.created", plans: true},
		{id: "getBulkOperation", method: "GET", path: platform.BulkOperationsPath + "/{bulk}", serve: need(access.OperationRead, withInput(bulkOperationID, b.get)), scope: denied,
			summary: "Show a bulk operation with its progress counts", answer: bulkOperationSchema},
		{id: "updateBulkOperation", method: "PUT", path: platform.BulkOperationsPath + "/{bulk}", serve: need(access.OperationCreate, withInput(bulkOperationID, update)), scope: denied,
			summary: "Change a bulk operation; if it has already started, it is replaced by a new bulk operation for the remaining devices", body: bulkRequestSchema,
			example: `{"creationRamp":2}`, answer: bulkOperationSchema, audit: "bulkOperation.changed", plans: true, before: withInput(bulkOperationID, b.get)},
		{id: "cancelBulkOperation", method: "DELETE", path: platform.BulkOperationsPath + "/{bulk}", serve: need(access.OperationCreate, withInput(bulkOperationID, b.cancel)), scope: denied,
			summary: "Cancel a bulk operation, and its operations that are PENDING", audit: "bulkOperation.cancelled", before: withInput(bulkOperationID, b.get)},
		{id: "listBulkOperationDevices", method: "GET", path: platform.BulkOperationsPath + "/{bulk}/devices", serve: need(access.OperationRead, withInput(bulkOperationID, b.devices)), scope: denied,
			summary: "List the devices of a bulk operation with their results; paged by cursor only, without totals", query: cursorParams,
			parameters: slices.Concat(statusParameter(bulkDeviceStatuses), cursorOnlyParameters), answer: pageSchema("devices", bulkDeviceSchema)},
	})
}

const bulkDeviceStatuses = "PLANNED PENDING EXECUTING SUCCESSFUL FAILED SKIPPED REMOVED"

var bulkParameters = []parameter{
	{name: "generalStatus", schema: tree{"type": "array", "items": tree{"type": "string", "enum": generalStatuses}}, filter: true,
		description: "One or more statuses to filter by. Separate them with commas, or repeat the parameter."},
	{name: "withDeleted", schema: tree{"type": "boolean"}, description: "Also list bulk operations that were cancelled or replaced."},
}

var bulkRequestSchema = schemaFromJSON("BulkRequest", `{"type": "object", "properties": {
	"groupId": {"type": ["string", "integer"]},
	"failedParentId": {"type": ["string", "integer"]},
	"deviceIds": {"type": "array", "maxItems": 10000, "items": {"type": ["string", "integer"]}},
	"filter": {"type": "string", "description": "A search filter that selects the devices, or * for all devices."},
	"includeUnknown": {"type": "boolean", "description": "`+includeUnknownNote+`"},
	"startDate": {"type": "string", "format": "date-time"},
	"creationRamp": {"type": "number", "minimum": 0, "maximum": 86400, "description": "The delay between two operations, in seconds."},
	"operationPrototype": {"type": "object"},
	"note": {"type": "string"}}}`)

var (
	bulkOperationSchema = schemaOf[platform.BulkOperation]("BulkOperation", notes{
		"filter":       "A search filter that selects the devices, or * for all devices.",
		"creationRamp": "The delay between the creation of two consecutive operations, in seconds.",
		"warnings":     warningsNote,
	}).enum("status", "ACTIVE IN_PROGRESS COMPLETED DELETED").
		enum("generalStatus", "SCHEDULED EXECUTING EXECUTING_WITH_ERROR SUCCESSFUL FAILED CANCELED")
	bulkDeviceSchema = schemaOf[platform.BulkDevice]("BulkDevice", nil).enum("status", bulkDeviceStatuses)
)

func bulkOperationID(r *http.Request) (int64, error) {
	id, err := strconv.ParseInt(r.PathValue("bulk"), 10, 64)
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "There is no bulk operation %.40q.", r.PathValue("bulk"))
	}
	return id, nil
}

func appendBulkOperation(dst []byte, b *platform.BulkOperation, base string) []byte {
	b.Self = base + platform.BulkOperationAddress(b.ID)
	return appendJSON(dst, b, base)
}

// generalStatuses lists the valid values of the query parameter generalStatus. No bulk operation ever
// has one of the last two, but Cumulocity clients request them.
var generalStatuses = []string{
	platform.BulkScheduled, platform.BulkExecuting, platform.BulkExecutingWithError,
	platform.BulkSuccessful, platform.BulkFailed, platform.BulkCanceled, "DELETED", "INCORRECT",
}

func (b bulkOperations) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	f := api.BulkFilter{From: q.time("dateFrom"), To: q.time("dateTo"), WithDeleted: q.bool("withDeleted"), Revert: q.bool("revert")}
	for _, text := range q.list("generalStatus") {
		status := strings.Replace(strings.ToUpper(text), "_ERRORS", "_ERROR", 1) // Cumulocity uses both spellings
		if !slices.Contains(generalStatuses, status) {
			q.fault("generalStatus=%s is not valid: it must be one of %s", text, strings.Join(generalStatuses, ", "))
		}
		f.GeneralStatus = append(f.GeneralStatus, status)
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := b.of(r).List(r.Context(), f, g.page())
	return pageOf(r, platform.BulkOperationsList, mediaBulkOperations, g, list, appendBulkOperation, err)
}

// create handles a request to start a bulk operation. Repeating a request with the same Idempotency-Key
// header does not start a second bulk operation.
func (b bulkOperations) create(s *site, w http.ResponseWriter, r *http.Request) (answer, error) {
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	key, err := keyOf(r, platform.BulkOperationsPath, body)
	if err != nil {
		return answer{}, err
	}
	wanted, err := platform.ParseBulkRequest(body)
	if err == nil {
		err = wanted.Complete()
		if err == nil {
			err = checkFilterPermission(r, wanted.Selection.Filter)
		}
	}
	var inherited []platform.Effect
	if err == nil && wanted.Selection.FailedParent != 0 {
		inherited, err = b.reviewNewPrototype(s, r, wanted.Selection.FailedParent, wanted.Prototype)
	}
	if err != nil {
		return answer{}, err
	}
	doubts, warnings, err := s.reviewOperation(r, wanted.Selection.Filter, wanted.Prototype)
	if err != nil {
		return answer{}, err
	}
	calls, err := b.of(r).ReviewCreation(r.Context(), wanted, key)
	if err != nil {
		return answer{}, err
	}
	_, notes := s.findSpared(r, wanted.Selection.Filter, wanted.Selection.IncludeUnknown)
	warnings = append(warnings, notes...)
	if platform.PrototypeNamesDevice(wanted.Prototype) {
		warnings = append(warnings, "The deviceId in operationPrototype is ignored. All selected devices get the operation.")
	}
	plan := api.Plan{Effects: slices.Concat(inherited, doubts, calls), Notices: warnings}
	s.bindToSelection(r, &plan, wanted.Selection, view.OnlyReads(wanted.Prototype))
	operation, _ := platform.ParsePrototype(wanted.Prototype) // the service rejects an invalid prototype
	plan.Add(api.Plan{Summary: describeHazards(operation.Text)})
	return plannedWithWarnings(plan, func(api.Consent) (answer, error) {
		made, err := b.of(r).Create(r.Context(), wanted, callerOf(r).Actor(), key)
		made.Warnings = append(warnings, made.Warnings...)
		a, err := itemOf(r, mediaBulkOperation, &made, appendBulkOperation, err)
		a.status = http.StatusCreated
		a.location = made.Self
		return a, err
	})
}

func (b bulkOperations) get(_ http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	found, err := b.of(r).Get(r.Context(), id)
	return itemOf(r, mediaBulkOperation, &found, appendBulkOperation, err)
}

// reviewNewPrototype returns the doubts about the filter of a bulk operation whose devices are to get another operation, if
// the filter has needed no confirmation so far. A nil prototype keeps the operation.
func (b bulkOperations) reviewNewPrototype(s *site, r *http.Request, id int64, prototype json.RawMessage) ([]platform.Effect, error) {
	if prototype == nil {
		return nil, nil
	}
	earlier, err := b.of(r).Get(r.Context(), id)
	if errors.Is(err, api.ErrNotFound) { // the service rejects the request
		return nil, nil
	}
	if err != nil || !view.OnlyReads(earlier.Prototype) || view.OnlyReads(prototype) {
		return nil, err
	}
	effects, _, err := s.reviewOperation(r, earlier.Filter, prototype)
	return effects, err
}

func (b bulkOperations) update(s *site, w http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	wanted, err := parseBody(w, r, platform.ParseBulkRequest)
	if err != nil {
		return answer{}, err
	}
	doubts, err := b.reviewNewPrototype(s, r, id, wanted.Prototype)
	if err != nil {
		return answer{}, err
	}
	calls, err := b.of(r).ReviewUpdate(r.Context(), id, wanted)
	if err != nil {
		return answer{}, err
	}
	return planned(api.Plan{Effects: append(doubts, calls...)}, func(api.Consent) (answer, error) {
		changed, err := b.of(r).Update(r.Context(), id, wanted, callerOf(r).Actor())
		return itemOf(r, mediaBulkOperation, &changed, appendBulkOperation, err)
	})
}

func (b bulkOperations) cancel(_ http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	return answer{}, b.of(r).Cancel(r.Context(), id)
}

// devices returns a page of a bulk operation's devices with their results. The list can be paged only
// by cursor, so a request for totals or for a page by number is rejected.
func (b bulkOperations) devices(_ http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(defaultDevicePageSize)
	statuses := q.list("status")
	if p := g.page(); p.Total || p.Skip > 0 && p.Cursor == "" {
		q.fault("this list does not support page numbers or totals: follow the next link to get " +
			"more devices, and read the totals from the bulk operation")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := b.of(r).Devices(r.Context(), id, statuses, g.page())
	return pageOf(r, "devices", mediaFound, g, list, appendJSON, err)
}
