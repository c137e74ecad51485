package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Names of the media types of measurements, events and alarms.
const (
	mediaMeasurement  = "measurement"
	mediaMeasurements = "measurementcollection"
	mediaSeries       = "measurementseries"
	mediaAlarm        = "alarm"
	mediaEventFile    = "eventbinary"
	mediaAlarms       = "alarmcollection"
)

// telemetry returns the store of measurements, events and alarms of the caller's tenant. If the request's
// X-Cumulocity-Processing-Mode header asks not to store data, it returns a wrapper that only validates new
// records.
func (s *site) telemetry(r *http.Request) api.Telemetry {
	store := s.Telemetry(callerOf(r).Tenant)
	if callerOf(r).Scope.Limited() {
		return scopedRequestOf(r).backend.Telemetry(store)
	}
	if isTransient(r) {
		return transient{store, s.in(r)}
	}
	return store
}

// alarmRoutes returns the API routes that read and change alarms, or nil if the server has no telemetry
// store.
func (s *site) alarmRoutes() []route {
	if s.Telemetry == nil {
		return nil
	}
	statusAndSources := append(slices.Clone(alarmStatus), sourcesParameter)
	withLoose := append(slices.Clone(statusAndSources), looseFilterParameter)
	return inArea("alarm", []route{
		{id: "listAlarms", method: "GET", path: platform.AlarmsPath, serve: need(access.DataRead, s.listAlarms), scope: filtered, selects: bySet,
			summary: "List alarms, newest first; with the parameter format, export them as a table", query: pagingParams + alarmParams + "format timeZone",
			parameters: withLoose, answer: pageSchema("alarms", shared("Alarm")), text: mediaCSV + " " + mediaExcel, wholeTables: true},
		{id: "createAlarm", method: "POST", path: platform.AlarmsPath, serve: need(access.DataWrite, withParsedBody(platform.ParseAlarm, s.createAlarm)), scope: denied,
			summary: "Raise an alarm; if an uncleared alarm has the same source and type, its count is incremented instead", body: shared("NewAlarm"),
			example: `{"source":{"id":"1099511627777"},"time":"2026-12-01T12:00:00.000Z","type":"c8y_SmokeAlarm","text":"Smoke","severity":"MAJOR"}`,
			status:  http.StatusCreated, answer: shared("Alarm"), transient: true},
		{id: "updateAlarms", method: "PUT", path: platform.AlarmsPath, serve: need(access.DataWrite, withBody(s.updateAlarms)), scope: filtered, selects: bySet,
			summary: "Change the status of all alarms that match a filter; cleared alarms change only if status or resolved selects them", query: alarmParams, parameters: withLoose, body: shared("AlarmChange"), example: `{"status":"ACKNOWLEDGED"}`,
			answer: shared("Empty"), changesMany: true, audit: "alarms.changed", quotaFree: true},
		{id: "deleteAlarms", method: "DELETE", path: platform.AlarmsPath, serve: need(access.DataWrite, s.deleteAlarms), scope: denied,
			summary: "Delete the alarms of a source or in a time range", query: alarmParams, parameters: statusAndSources, changesMany: true, audit: "alarms.removed"},
		{id: "countAlarms", method: "GET", path: platform.AlarmsPath + "/count", serve: need(access.DataRead, s.countAlarms), scope: filtered, selects: bySet,
			summary: "Count alarms", query: alarmParams, parameters: withLoose, answer: shared("Count"), anyAccept: true},
		{id: "getAlarm", method: "GET", path: platform.AlarmsPath + "/{id}", serve: need(access.DataRead, s.getAlarm), scope: filtered,
			summary: "Show an alarm", answer: shared("Alarm")},
		{id: "updateAlarm", method: "PUT", path: platform.AlarmsPath + "/{id}", serve: need(access.DataWrite, withBody(s.updateAlarm)), scope: filtered,
			summary: "Change an alarm", body: shared("AlarmChange"), example: `{"status":"CLEARED"}`, answer: shared("Alarm"),
			audit: "alarm.changed", before: s.getAlarm, freeMembers: "status severity"},
	})
}

// reportFilter parses the query parameters that event and alarm filters have in common: "source", "type", the
// time ranges, and "revert", which reverses the order.
func (p *parameters) reportFilter() api.ReportFilter {
	f := api.ReportFilter{Types: p.list("type")}
	if source := p.source("source"); source != 0 {
		f.Sources = append(f.Sources, source)
	}
	p.span(&f.At.From, &f.At.To, "date")
	p.span(&f.Created.From, &f.Created.To, "created")
	p.span(&f.Updated.From, &f.Updated.To, "lastUpdated")
	f.Revert = p.bool("revert")
	return f
}

// addDescendants adds all managed objects below the filter's source to f.Sources, if the parameter
// withSourceAssets or withSourceDevices requests that. It records any error in q.
func (s *site) addDescendants(r *http.Request, q *parameters, f *api.ReportFilter) {
	assets := q.bool("withSourceAssets")
	devices := q.bool("withSourceDevices")
	if !assets && !devices {
		return
	}
	if len(f.Sources) == 0 {
		q.fault("the query parameters withSourceAssets and withSourceDevices can be used only together with the query parameter \"source\"")
	}
	if q.err != nil {
		return
	}
	var relations []platform.Relation
	if assets {
		relations = append(relations, platform.ChildAssets)
	}
	if devices {
		relations = append(relations, platform.ChildDevices)
	}
	var err error
	if f.Sources, err = s.descendants(r, f.Sources[0], relations); err != nil {
		q.err = err
	}
}

var looseFilterParameter = parameter{name: "loose", schema: tree{"type": "boolean"},
	description: "Looks for the filter's terms without a key anywhere in the names, serial number and attributes of a device."}

var sourcesParameter = parameter{name: "sources", schema: tree{"type": "string"},
	description: fmt.Sprintf("Up to %d comma-separated IDs of managed objects whose alarms are selected. It cannot be combined with source.", filter.MaxIDs)}

// addSources parses the query parameter "sources" into f.
func (p *parameters) addSources(f *api.ReportFilter) {
	if !p.values.Has("sources") {
		return
	}
	list := p.list("sources")
	if len(f.Sources) > 0 || len(list) == 0 || len(list) > filter.MaxIDs {
		p.fault("the query parameter \"sources\" must have 1 to %d IDs, and cannot be combined with \"source\"", filter.MaxIDs)
		return
	}
	for _, text := range list {
		if id, err := ids.ParseObject(text); err != nil {
			p.fault("sources=%.40s is not valid: it must be the ID of a managed object", text)
		} else if !slices.Contains(f.Sources, id) {
			f.Sources = append(f.Sources, id)
		}
	}
}

// addSelectedDevices adds a request's selection to a filter for alarms. A group on its own also selects the alarms of its
// members that are not LwM2M devices, and may have any size.
func (s *site) addSelectedDevices(r *http.Request, q *parameters, f *api.ReportFilter) {
	selection := s.readSet(r, q)
	selection.isLoose = q.bool("loose")
	if selection.isOnlyGroup() {
		f.Groups = s.withSubgroups(r, q, selection.group)
	} else {
		f.Devices = s.devicesOf(r, q, selection, r.Method == http.MethodPut)
	}
}

// alarmFilter parses the query parameters that select alarms. It records any error in q.
func (s *site) alarmFilter(r *http.Request, q *parameters) api.AlarmFilter {
	f := api.AlarmFilter{ReportFilter: q.reportFilter()}
	s.addDescendants(r, q, &f.ReportFilter)
	q.addSources(&f.ReportFilter)
	if r.Method != http.MethodDelete {
		s.addSelectedDevices(r, q, &f.ReportFilter)
	}
	for _, name := range q.list("severity") {
		severity, ok := series.ParseSeverity(strings.ToUpper(name))
		if !ok {
			q.fault("severity=%s is not valid: it must be one of %s", name, strings.Join(series.Severities, ", "))
		}
		f.Severities = append(f.Severities, severity)
	}
	for _, name := range q.list("status") {
		status, ok := series.ParseStatus(strings.ToUpper(name))
		if !ok {
			q.fault("status=%s is not valid: it must be one of %s", name, strings.Join(series.Statuses, ", "))
		}
		f.Statuses = append(f.Statuses, status)
	}
	if q.text("resolved") == "" {
		return f
	}
	named := f.Statuses
	f.Statuses = []series.Status{series.Active, series.Acknowledged}
	if q.bool("resolved") {
		f.Statuses = []series.Status{series.Cleared}
	}
	// When listing, resolved overrides status, as in Cumulocity. A PUT or DELETE applies both
	// conditions.
	if len(named) > 0 && (r.Method == http.MethodPut || r.Method == http.MethodDelete) {
		f.Statuses = slices.DeleteFunc(f.Statuses, func(s series.Status) bool { return !slices.Contains(named, s) })
		if len(f.Statuses) == 0 {
			q.fault("the values of the query parameters \"status\" and \"resolved\" contradict each other: specify only one of the two parameters")
		}
	}
	return f
}

func (s *site) listAlarms(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	q.zone() // the zone applies to the dates of the filter
	f := s.alarmFilter(r, q)
	g := q.paging(platform.DefaultPageSize)
	if q.text("format") != "" {
		return s.alarmTable(w, r, q, f, g)
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.telemetry(r).Alarms(r.Context(), f, g.page())
	return pageOf(r, platform.AlarmsList, mediaAlarms, g, list, platform.AppendAlarm, err)
}

// countAlarms handles a request to count the matching alarms. The response body is a plain number.
func (s *site) countAlarms(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	f := s.alarmFilter(r, q)
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.telemetry(r).Alarms(r.Context(), f, api.Page{Size: 1, Total: true})
	if err != nil {
		return answer{}, err
	}
	return countAnswer(r, mediaStatus, list.Total), nil
}

// countAnswer returns a response whose body is the number n. Its content type is JSON, or plain text if
// the client does not accept JSON.
func countAnswer(r *http.Request, media string, n int64) answer {
	a := answer{status: http.StatusOK, media: media, body: strconv.AppendInt(nil, n, 10)}
	if ok, _ := acceptable(r.Header.Values("Accept")); !ok {
		a.form = "text/plain; charset=utf-8"
	}
	return a
}

func (s *site) createAlarm(_ http.ResponseWriter, r *http.Request, wanted platform.Alarm) (answer, error) {
	made, err := s.telemetry(r).CreateAlarm(r.Context(), wanted)
	a, err := itemOf(r, mediaAlarm, &made, platform.AppendAlarm, err)
	return a.createdAt(r, platform.AlarmsPath+"/"+made.ID), err
}

func (s *site) getAlarm(_ http.ResponseWriter, r *http.Request) (answer, error) {
	a, err := s.telemetry(r).Alarm(r.Context(), r.PathValue("id"))
	return itemOf(r, mediaAlarm, &a, platform.AppendAlarm, err)
}

func (s *site) updateAlarm(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	before, err := s.telemetry(r).Alarm(r.Context(), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	change, err := platform.ParseAlarmChange(body, sameAsShown(platform.AppendAlarm(nil, &before, baseOf(r))))
	if err != nil {
		return answer{}, err
	}
	a, err := s.telemetry(r).UpdateAlarm(r.Context(), before.ID, change)
	return itemOf(r, mediaAlarm, &a, platform.AppendAlarm, err)
}

// sameAsShown returns a function that reports whether a field in an update request is unchanged. The argument
// shown is the JSON object as the API currently returns it. Clients may send back unchanged fields, even
// read-only ones, and in another order.
func sameAsShown(shown []byte) func(name string, value json.RawMessage) bool {
	members, err := platform.ParseFragments(shown)
	return func(name string, value json.RawMessage) bool {
		return err == nil && members.Get(name) != nil && platform.Fragments{{Name: name, Raw: value}}.Other(members) == ""
	}
}

// updateAlarms sets the status of all alarms that match the request's filter. It rejects a request
// without a filter. It reopens cleared alarms only if the filter selects them by their status.
func (s *site) updateAlarms(w http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	change, err := platform.ParseAlarmChange(body, func(string, json.RawMessage) bool { return false })
	if err == nil {
		err = change.Other.Only("status")
	}
	if err != nil {
		return answer{}, err
	}
	q := parseQuery(r.URL.RawQuery)
	if change.Status == 0 || change.Text != nil || change.Severity != 0 || len(change.Other) > 0 {
		q.unprocessable("A request that updates several alarms must set the field status, and cannot change any other field.")
	}
	f := s.alarmFilter(r, q)
	var anyTime api.Span
	hasDates := f.At != anyTime || f.Created != anyTime || f.Updated != anyTime
	hasValues := len(f.Sources)+len(f.Groups)+len(f.Types)+len(f.Severities)+len(f.Statuses) > 0 || f.Devices != nil
	if !hasDates && !hasValues {
		q.unprocessable("No alarms were changed because the request has no filter. Specify a source, device, group, filter, type, severity, status or time range.")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	if len(f.Statuses) == 0 {
		f.Statuses = []series.Status{series.Active, series.Acknowledged}
	}
	var changed int64
	err = s.changeOnce(r, body, func(r *http.Request) (err error) {
		changed, err = s.telemetry(r).UpdateAlarms(r.Context(), f, change.Status)
		return err
	})
	if err != nil {
		return answer{}, err
	}
	w.Header().Set(api.ChangedAlarmsHeader, strconv.FormatInt(changed, 10))
	return answer{status: http.StatusOK, media: mediaStatus, body: []byte("{}")}, nil
}

// deleteAlarms deletes all alarms that match the request's filter. It rejects a filter that has neither
// a source nor a range of alarm or creation times.
func (s *site) deleteAlarms(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	f := s.alarmFilter(r, q)
	if len(f.Sources) == 0 && f.At == (api.Span{}) && f.Created == (api.Span{}) {
		q.unprocessable("No alarms were deleted. Specify at least one of the parameters source, dateFrom, dateTo, createdFrom and createdTo.")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	return answer{}, s.changeOnce(r, nil, func(r *http.Request) error { return s.telemetry(r).DeleteAlarms(r.Context(), f) })
}
