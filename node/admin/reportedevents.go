package admin

import (
	"net/http"
	"slices"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// eventRoutes returns the API routes that read, store and delete events. A server without a telemetry store
// has only the lifecycle events that it records for devices itself, so in that case only the routes for
// reading are returned.
func (s *site) eventRoutes() []route {
	list := s.listReportedEvents
	get := s.getReportedEvent
	if s.Telemetry == nil {
		list = s.listEvents
		get = s.getEvent
	}
	routes := inArea("event", []route{
		{id: "listEvents", method: "GET", path: platform.EventsPath, serve: need(access.DataRead, list), scope: filtered, selects: bySet,
			summary: "List events, newest first", query: pagingParams + eventParams,
			answer: pageSchema("events", shared("Event"))},
		{id: "createEvent", method: "POST", path: platform.EventsPath, serve: need(access.DataWrite, withParsedBody(platform.ParseNewEvent, s.createEvent)), scope: denied,
			summary: "Store an event", body: shared("NewEvent"),
			example: `{"source":{"id":"1099511627777"},"time":"2026-12-01T12:00:00.000Z","type":"c8y_DoorEvent","text":"The door was opened"}`,
			status:  http.StatusCreated, answer: shared("Event"), transient: true},
		{id: "deleteEvents", method: "DELETE", path: platform.EventsPath, serve: need(access.DataWrite, s.deleteEvents), scope: denied,
			summary: "Delete the events of a source or in a time range", query: eventParams, changesMany: true, audit: "events.removed"},
		{id: "getEvent", method: "GET", path: platform.EventsPath + "/{id}", serve: need(access.DataRead, get), scope: filtered,
			summary: "Show an event", answer: shared("Event")},
		{id: "updateEvent", method: "PUT", path: platform.EventsPath + "/{id}", serve: need(access.DataWrite, withBody(s.updateEvent)), scope: denied,
			summary: "Change the text and fragments of an event", body: shared("EventChange"), example: `{"text":"The door was shut"}`,
			answer: shared("Event"), audit: "event.changed", before: s.getReportedEvent},
		{id: "deleteEvent", method: "DELETE", path: platform.EventsPath + "/{id}", serve: need(access.DataWrite, s.deleteEvent), scope: denied,
			summary: "Delete an event", audit: "event.removed", before: s.getReportedEvent},
	})
	if s.Telemetry == nil {
		routes[0].selects = 0
	}
	return slices.DeleteFunc(routes, func(r route) bool { return s.Telemetry == nil && r.method != "GET" })
}

// eventFilter parses the query parameters that select events. It records any error in q.
func (s *site) eventFilter(r *http.Request, q *parameters) api.ReportFilter {
	f := q.reportFilter()
	f.Fragment = q.text("fragmentType")
	if value := q.text("fragmentValue"); value != "" {
		f.Value = &value
		if f.Fragment == "" {
			q.fault("the parameter fragmentValue requires the parameter fragmentType")
		}
	}
	s.addDescendants(r, q, &f)
	return f
}

func (s *site) listReportedEvents(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	f := s.eventFilter(r, q)
	f.Devices = s.selectedDevices(r, q)
	g := q.paging(platform.DefaultPageSize)
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.telemetry(r).Reported(r.Context(), f, g.page())
	return pageOf(r, platform.EventsList, platform.MediaEvents, g, list, platform.AppendEvent, err)
}

func (s *site) getReportedEvent(_ http.ResponseWriter, r *http.Request) (answer, error) {
	e, err := s.telemetry(r).ReportedEvent(r.Context(), r.PathValue("id"))
	return itemOf(r, platform.MediaEvent, &e, platform.AppendEvent, err)
}

func (s *site) createEvent(_ http.ResponseWriter, r *http.Request, wanted platform.Event) (answer, error) {
	made, err := s.telemetry(r).CreateEvent(r.Context(), wanted)
	a, err := itemOf(r, platform.MediaEvent, &made, platform.AppendEvent, err)
	return a.createdAt(r, platform.EventsPath+"/"+made.ID), err
}

func (s *site) updateEvent(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	before, err := s.telemetry(r).ReportedEvent(r.Context(), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	change, err := platform.ParseEventChange(body, sameAsShown(platform.AppendEvent(nil, &before, baseOf(r))))
	if err != nil {
		return answer{}, err
	}
	e, err := s.telemetry(r).UpdateEvent(r.Context(), before.ID, change)
	return itemOf(r, platform.MediaEvent, &e, platform.AppendEvent, err)
}

func (s *site) deleteEvent(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.telemetry(r).DeleteEvent(r.Context(), r.PathValue("id"))
}

// deleteEvents deletes all events that match the request's filter. It rejects a filter that has neither
// a source nor a range of event or creation times.
func (s *site) deleteEvents(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	f := s.eventFilter(r, q)
	if len(f.Sources) == 0 && f.At == (api.Span{}) && f.Created == (api.Span{}) {
		q.unprocessable("No events were deleted. Specify at least one of the parameters source, dateFrom, dateTo, createdFrom and createdTo.")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	return answer{}, s.changeOnce(r, nil, func(r *http.Request) error { return s.telemetry(r).DeleteEvents(r.Context(), f) })
}
