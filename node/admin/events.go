package admin

import (
	"fmt"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// triggerRoutes ask a device to bootstrap, or to send an Update.
func (s *site) triggerRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "triggerBootstrap", method: "POST", path: platform.DevicesPath + "/{id}/bootstrap", serve: need(access.OperationCreate, s.trigger(bootstrapTrigger, "Bootstrap")), scope: denied,
			summary: "Ask a device to bootstrap", status: http.StatusCreated, answer: operationSchema, audit: "operation.created"},
		{id: "triggerUpdate", method: "POST", path: platform.DevicesPath + "/{id}/update", serve: need(access.OperationCreate, s.trigger(updateTrigger, "Registration update")), scope: denied,
			summary: "Ask a device to update its registration", status: http.StatusCreated, answer: operationSchema, audit: "operation.created"},
	})
}

func (s *site) listEvents(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	f := api.EventFilter{Type: q.text("type"), From: q.time("dateFrom"), To: q.time("dateTo"), Revert: q.bool("revert")}
	q.span(&f.From, &f.To, "created") // an event is created when it happens, and never changed
	q.span(&f.From, &f.To, "lastUpdated")
	q.refuse("fragmentType", "fragmentValue", "withSourceAssets", "withSourceDevices")
	if source := q.text("source"); source != "" {
		id, err := ids.ParseObject(source)
		if err != nil || id == 0 {
			q.fault("source=%s is not a valid device ID", source)
		}
		f.Source = id
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Events(r.Context(), f, g.page())
	return pageOf(r, platform.EventsList, platform.MediaEvents, g, list, platform.AppendEvent, err)
}

func (s *site) getEvent(_ http.ResponseWriter, r *http.Request) (answer, error) {
	e, err := s.in(r).Event(r.Context(), r.PathValue("id"))
	return itemOf(r, platform.MediaEvent, &e, platform.AppendEvent, err)
}

// Resources of /1 that a server executes (OMA Core E.2).
const (
	updateTrigger    = 8
	bootstrapTrigger = 9
)

// trigger makes an operation that executes a resource of the device's own account of this
// server.
func (s *site) trigger(resource int, what string) handler {
	return withInput(s.deviceNamed, func(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		b := s.in(r)
		instance, err := b.ServerInstance(r.Context(), id)
		if err != nil {
			return answer{}, err
		}
		wanted := platform.NewOperation{Device: id, Text: fmt.Sprintf("execute /1/%d/%d", instance, resource)}
		wanted.Fragments = wanted.Fragments.With("description", fmt.Appendf(nil, "%q", what))
		key, err := keyOf(r, r.URL.Path, nil)
		if err != nil {
			return answer{}, err
		}
		wanted.Creator = callerOf(r).Actor()
		p, err := s.submitOperation(r, wanted, key)
		if err != nil {
			return answer{}, err
		}
		return submitted(r, http.StatusCreated, &p), nil
	})
}
