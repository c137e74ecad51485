package admin

import (
	"context"
	"net/http"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/devicepast"
)

// TimelineSource assembles the timelines of one tenant's devices.
type TimelineSource interface {
	Timeline(context.Context, devicepast.Viewer, devicepast.Query) (platform.DeviceTimeline, error)
}

// TimelineRoutes returns the API route that shows what happened to a device.
func TimelineRoutes(of func(tenant string) TimelineSource) RouteSet {
	return RouteSet{func(s *site) []route {
		get := func(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
			return s.getTimeline(r, of(callerOf(r).Tenant), id)
		}
		return inArea("lwm2m", []route{
			{id: "getTimeline", method: "GET", path: platform.DevicesPath + "/{id}/timeline", serve: need(access.InventoryRead, withInput(s.deviceNamed, get)), scope: filtered,
				summary: "Show what happened to a device, oldest first; by default, in the last 30 days", query: "dateFrom dateTo", answer: timelineSchema},
		})
	}}
}

var timelineSchema = schemaOf[platform.DeviceTimeline]("DeviceTimeline", notes{
	"entries":        "The entries that lie at least partly in the range. Each kind requires the permission that is needed to read its source.",
	"entries.until":  "The end of a period, or the time of the last repetition.",
	"entries.count":  "The number of repetitions, or of hours for the kind heard.",
	"entries.cause":  "The cause of a rejection, such as wrong_key.",
	"entries.id":     "The ID of the operation, alarm or audit record.",
	"entries.topic":  "What a suspension or a change is about. A suspension and the change that has caused it have the same topic.",
	"entries.type":   "The type of an alarm.",
	"entries.fields": "The fields of the configuration or the managed object that a change has affected, separated by commas.",
	"entries.offset": "The byte of text at which the value of type or fields begins, so that a client can show other names.",
	"gaps":           "The periods for which entries may be missing. The list is empty if the timeline is complete.",
}).enum("entries.kind", strings.Join(platform.TimelineKinds, " ")).enum("entries.topic", strings.Join(platform.TimelineTopics, " ")).
	enum("gaps.reason", strings.Join(platform.TimelineGapReasons, " "))

func (s *site) getTimeline(r *http.Request, source TimelineSource, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	query := devicepast.Query{Device: id, From: q.time("dateFrom"), To: q.time("dateTo")}
	if query.To.IsZero() {
		query.To = time.Now().Add(time.Millisecond)
	}
	if query.From.IsZero() {
		query.From = query.To.Add(-devicepast.DefaultRange)
	}
	if q.err == nil && (!query.From.Before(query.To) || query.To.Unix() < 0) {
		q.fault("dateFrom must be earlier than dateTo, which is the current time by default and must not be before 1970")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	_, err := s.in(r).Rhythm(r.Context(), id) // fails unless the caller may see the device
	if err != nil {
		return answer{}, err
	}
	viewer := devicepast.Viewer{User: callerOf(r), Inventory: s.in(r), Operations: s.in(r), Telemetry: s.telemetry(r), Audit: s.auditOf(r)}
	timeline, err := source.Timeline(r.Context(), viewer, query)
	return jsonAnswer("", timeline, err)
}
