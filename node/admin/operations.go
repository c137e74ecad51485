package admin

import (
	"math"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// operationSchema is in openapi.json, and refers to the status of a firmware update.
var operationSchema = &schema{name: "Operation", parts: []*schema{
	schemaOf[platform.FirmwareStatus]("FirmwareStatus", notes{"": "The current status or the final outcome of a firmware update."}).
		enum("phase", "prepare download check install report").
		enum("state", "PLANNED CHECK RESET PUSH PULL RETRY READY INSTALL PROBATION DONE ALREADY FAILED CANCELLED"),
	textDetailsSchema,
}}

// operationRoutes keep the operations.
func (s *site) operationRoutes() []route {
	return inArea("devicecontrol", []route{
		{id: "listOperations", method: "GET", path: platform.OperationsPath, serve: need(access.OperationRead, s.listOperations), scope: filtered, selects: bySet,
			summary: "List operations", query: pagingParams + operationParams + "bulkOperationId withTextDetails", parameters: operationStatus,
			answer: pageSchema("operations", operationSchema)},
		{id: "createOperation", method: "POST", path: platform.OperationsPath, serve: need(access.OperationCreate, withBody(s.createOperation)), scope: filtered,
			summary: "Create an operation, which runs as soon as the device is reachable", body: shared("NewOperation"),
			example: `{"deviceId":"1099511627777","c8y_Command":{"text":"read /3/0/0"}}`, status: http.StatusCreated, answer: operationSchema,
			audit: "operation.created"},
		{id: "deleteOperations", method: "DELETE", path: platform.OperationsPath, serve: need(access.OperationCreate, s.deleteOperations), scope: denied,
			summary: "Delete the operations that match a filter; active operations are ended first", query: operationParams, parameters: operationStatus, changesMany: true, audit: "operations.removed"},
		{id: "getOperation", method: "GET", path: platform.OperationsPath + "/{id}", serve: need(access.OperationRead, withInput(operationID, s.showOperation)), scope: filtered,
			summary: "Show an operation with its result", query: "withTextDetails", answer: operationSchema},
		{id: "updateOperation", method: "PUT", path: platform.OperationsPath + "/{id}", serve: need(access.OperationCreate, withInput(operationID, s.updateOperation)), scope: filtered,
			summary: "Cancel an operation, or report its progress as the agent of a non-LwM2M device", body: shared("OperationChange"),
			example: `{"status":"FAILED","failureReason":"cancelled"}`, answer: operationSchema, audit: "operation.changed", before: withInput(operationID, s.getOperation),
			freeMembers: "status failureReason"},
		{id: "deleteOperation", method: "DELETE", path: platform.OperationsPath + "/{id}", serve: need(access.OperationCreate, withInput(operationID, s.deleteOperation)), scope: denied,
			summary: "Delete an operation; an active operation is ended first", audit: "operation.removed", before: withInput(operationID, s.getOperation)},
	})
}

// operationID is the {id} of the address. Text that is no ID names nothing.
func operationID(r *http.Request) (ids.Operation, error) {
	id, err := ids.ParseOperation(r.PathValue("id"))
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "There is no operation with ID %q.", r.PathValue("id"))
	}
	return id, nil
}

func operationAnswer(r *http.Request, status int, p *platform.Operation) answer {
	return answer{status: status, media: mediaOperation, body: platform.AppendOperation(nil, p, baseOf(r))}
}

// submitted is the response to the creation of an operation. An operation that names its creator needs no
// separate audit entry.
func submitted(r *http.Request, status int, p *platform.Operation) answer {
	a := operationAnswer(r, status, p)
	a.location, a.signed = baseOf(r)+platform.OperationsPath+"/"+p.ID.String(), p.Creator != ""
	return a
}

func (s *site) listOperations(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	filter, g := q.operationFilter(), q.paging(platform.DefaultPageSize)
	filter.Bulk = q.integer("bulkOperationId", 0, 1, math.MaxInt64)
	filter.Devices = s.selectedDevices(r, q)
	appendOperation := q.operationEncoder()
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Operations(r.Context(), filter, g.page())
	return pageOf(r, platform.Operations, mediaOperations, g, list, appendOperation, err)
}

func (s *site) createOperation(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	key, err := keyOf(r, platform.OperationsPath, body)
	if err != nil {
		return answer{}, err
	}
	wanted, err := platform.ParseNewOperation(body)
	if err != nil {
		return answer{}, err
	}
	wanted.Creator = callerOf(r).Actor()
	changes, err := s.connectorChanges(r, wanted)
	if err != nil {
		return answer{}, err
	}
	p, err := s.submitOperation(r, wanted, key)
	if err != nil {
		return answer{}, err
	}
	for _, change := range changes {
		s.audit(r, change)
	}
	return submitted(r, http.StatusCreated, &p), nil
}

func (s *site) getOperation(_ http.ResponseWriter, r *http.Request, id ids.Operation) (answer, error) {
	p, err := s.in(r).Operation(r.Context(), id)
	return itemOf(r, mediaOperation, &p, platform.AppendOperation, err)
}

func (s *site) updateOperation(w http.ResponseWriter, r *http.Request, id ids.Operation) (answer, error) {
	change, err := parseBody(w, r, platform.ParseOperationChange)
	if err != nil {
		return answer{}, err
	}
	p, err := s.in(r).UpdateOperation(r.Context(), id, change)
	if err != nil {
		return answer{}, err
	}
	a := operationAnswer(r, http.StatusOK, &p)
	a.signed = p.Status != platform.Failed // the progress that an agent reports is no change of ours
	return a, nil
}

func (s *site) deleteOperation(_ http.ResponseWriter, r *http.Request, id ids.Operation) (answer, error) {
	return answer{}, s.in(r).DeleteOperation(r.Context(), id)
}

// deleteOperations wants a filter: it never deletes every operation that there is.
func (s *site) deleteOperations(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	filter := q.operationFilter()
	if q.err == nil && filter.Empty() {
		q.fault("deleting operations requires a filter: specify deviceId, status, fragmentType, dateFrom or dateTo")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	statuses := filter.Statuses()
	if len(statuses) == 0 {
		statuses = []platform.Status{""}
	}
	return answer{}, s.changeOnce(r, nil, func(r *http.Request) error {
		for _, one := range statuses { // DeleteOperations takes only one status
			filter.Status, filter.Also = one, [3]platform.Status{}
			if err := s.in(r).DeleteOperations(r.Context(), filter); err != nil {
				return err
			}
		}
		return nil
	})
}
