package admin

import (
	"cmp"
	"net/http"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/streams"
)

// maxStreamDevices is the maximum number of device IDs in one request for an event stream.
const maxStreamDevices = 100

// StreamRoutes returns the API route that streams the changes of the caller's tenant as server-sent
// events.
func StreamRoutes(hub *streams.Hub) RouteSet {
	return RouteSet{func(s *site) []route {
		serve := s.selfAnswering("stream", func(w http.ResponseWriter, r *http.Request) error {
			q, err := s.parseStreamRequest(r)
			if err == nil {
				q.Grant, err = grantOf(hub, r)
			}
			if err != nil {
				return err
			}
			return hub.ServeEvents(w, r, q)
		})
		return []route{{id: "streamChanges", method: "GET", path: streams.Path, serve: needRaw(0, serve), scope: denied, area: "stream", limit: unlimited,
			required: "kinds", event: changeEventSchema(),
			summary: "Stream changes as server-sent events in CloudEvents format; the caller " +
				"needs read permission for each requested kind of change", text: "text/event-stream",
			parameters: []parameter{
				{name: "kinds", schema: tree{"type": "array", "items": tree{"type": "string", "enum": changelog.AllKinds.Names()}},
					description: "Required. The kinds of changes to stream. Separate them with commas, or repeat the parameter."},
				{name: "filter", schema: tree{"type": "string"}, description: "A condition in the query language of the inventory, such as severity eq 'MAJOR'."},
				{name: "selection", schema: tree{"type": "string"}, description: "Send only the changes of the devices that match this search filter, such as group:North."},
				{name: "includeUnknown", schema: tree{"type": "boolean"}, description: "Also select the devices that an exclusion may cover, because a fact is unknown."},
				{name: "attributes", schema: tree{"type": "array", "items": tree{"type": "string"}}, description: "Add these attributes of the device to each change."},
				{name: "device", schema: tree{"type": "array", "items": tree{"type": "string"}}, description: "Send only the changes of the managed objects with these IDs."},
				{name: "lastEventId", schema: tree{"type": "string"}, description: "Resume the stream after the event with this ID. The header Last-Event-ID takes precedence."},
			}}}
	}}
}

// selfAnswering returns an http.Handler for a function that writes its own response. If the function
// returns an error instead, the handler writes the API's error response.
func (s *site) selfAnswering(area string, serve func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := serve(w, r); err != nil {
			s.refuse(w, r, area, err)
		}
	})
}

// grantOf returns the request's credentials as a streams.Grant, which a long-lived stream can verify
// again later.
func grantOf(hub *streams.Hub, r *http.Request) (streams.Grant, error) {
	return hub.NewGrant(callerOf(r), r.Header.Get("Authorization"))
}

// parseStreamRequest parses and validates the query parameters and the Last-Event-ID header of a
// request for an event stream.
func (s *site) parseStreamRequest(r *http.Request) (want streams.Request, err error) {
	q := parseQuery(r.URL.RawQuery)
	for name := range q.values { // ignoring a misspelled filter would stream more than intended
		if !strings.Contains(" kinds filter selection includeUnknown attributes device lastEventId ", " "+name+" ") {
			q.fault("unknown query parameter %.64s: the supported parameters are kinds, filter, selection, includeUnknown, attributes, device and lastEventId", name)
		}
	}
	want.LastEventID = cmp.Or(r.Header.Get("Last-Event-ID"), q.text("lastEventId"))
	if want.Kinds, err = changelog.ParseKinds(q.list("kinds")...); err != nil {
		q.reject("kinds", "%v", err)
	} else if want.Kinds == 0 {
		q.fault("the query parameter \"kinds\" must list one or more of these kinds of changes: %s", changelog.AllKinds)
	}
	want.Filter, err = feed.ParseFilter(q.text("filter"))
	if err == nil && want.Kinds != 0 {
		err = want.Filter.CheckFor(want.Kinds)
	}
	if err != nil {
		q.reject("filter", "%v", err)
	}
	want.Choice = feed.Choice{Selection: q.text("selection"), IncludeUnknown: q.bool("includeUnknown"), Attributes: q.list("attributes")}
	if q.values.Has("selection") && want.Choice.Selection == "" {
		q.reject("selection", "must not be empty; omit it to receive the changes of all devices")
	}
	for _, text := range q.list("device") {
		id, err := ids.ParseObject(text)
		if err != nil {
			q.fault("device=%.40s is not a valid ID; to select a device by endpoint name, use the filter endpoint eq '…'", text)
		}
		want.Devices = append(want.Devices, id)
	}
	if n := len(want.Devices); n > maxStreamDevices || n == 0 && q.values.Has("device") {
		q.fault("the query parameter \"device\" must list 1 to %d device IDs", maxStreamDevices)
	}
	if q.err != nil {
		return want, q.err
	}
	return want, s.checkStreamDevices(r, &want)
}

// checkStreamDevices rejects a request for a new event stream that names an unknown device, because that
// stream would never deliver anything. A resumed stream is not checked: the device may have been deleted in
// the meantime, and the client must still receive that event.
func (s *site) checkStreamDevices(r *http.Request, want *streams.Request) error {
	if want.LastEventID != "" || callerOf(r).Must(access.InventoryRead) != nil {
		return nil
	}
	for _, id := range want.Devices {
		if _, err := s.in(r).Object(r.Context(), id); err != nil {
			return err
		}
	}
	return nil
}
