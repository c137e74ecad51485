package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// measurementRoutes returns the API routes that read, store and delete measurements, or nil if the
// server has no telemetry store.
func (s *site) measurementRoutes() []route {
	if s.Telemetry == nil {
		return nil
	}
	fragments := s.listSupported("c8y_SupportedMeasurements", func(one series.Series) string { return one.Fragment })
	names := s.listSupported("c8y_SupportedSeries", func(one series.Series) string { return one.Fragment + "." + one.Name })
	text := schemaOf[string]("", nil)
	return inArea("measurement", []route{
		{id: "listSupportedMeasurements", method: "GET", path: platform.ObjectsPath + "/{id}/supportedMeasurements", serve: need(access.InventoryRead|access.DataRead, fragments), scope: filtered,
			summary: "List the measurement fragments that a source has reported", answer: listSchema("SupportedMeasurements", "c8y_SupportedMeasurements", text),
			area: "inventory"},
		{id: "listSupportedSeries", method: "GET", path: platform.ObjectsPath + "/{id}/supportedSeries", serve: need(access.InventoryRead|access.DataRead, names), scope: filtered,
			summary: "List the measurement series that a source has reported", answer: listSchema("SupportedSeries", "c8y_SupportedSeries", text), area: "inventory"},
		{id: "listMeasurements", method: "GET", path: platform.MeasurementsPath, serve: need(access.DataRead, s.listMeasurements), scope: filtered, selects: bySet,
			summary: "List measurements, oldest first; with Accept: text/csv or " +
				"application/xlsx, or the parameter format, export them as a table",
			query: pagingParams + measurementParams + "format timeZone", answer: pageSchema("measurements", shared("Measurement")),
			text: mediaCSV + " " + mediaExcel, tables: true, wholeTables: true},
		{id: "createMeasurement", method: "POST", path: platform.MeasurementsPath, serve: need(access.DataWrite, withBody(s.createMeasurement)), scope: denied,
			summary: "Store one measurement, or several in the form {\"measurements\":[...]}", body: shared("NewMeasurements"),
			example: `{"source":{"id":"1099511627777"},"time":"2026-12-01T12:00:00.000Z","type":"c8y_Temperature","c8y_Temperature":{"T":{"value":21.7,"unit":"C"}}}`,
			status:  http.StatusCreated, answer: shared("StoredMeasurements"), transient: true, changesMany: true},
		{id: "deleteMeasurements", method: "DELETE", path: platform.MeasurementsPath, serve: need(access.DataWrite, orFromArchive(s.deleteMeasurements)), scope: denied, parameters: fromArchiveParameter,
			summary: "Delete the measurements of a source or in a time range", query: measurementParams, changesMany: true, audit: "measurements.removed"},
		{id: "getSeries", method: "GET", path: platform.MeasurementsPath + "/series", serve: need(access.DataRead, s.getSeries), scope: filtered,
			required: "source dateFrom dateTo",
			summary:  "Show the values of several series side by side, for at most 5000 timestamps or aggregated; a CSV or Excel table has no such limit",
			query:    "source dateFrom dateTo series aggregationType aggregationInterval aggregationFunction timeZone revert format", answer: shared("SeriesTable"),
			text: mediaCSV + " " + mediaExcel, tables: true, wholeTables: true},
		s.measurementExportRoute(),
		{id: "getMeasurement", method: "GET", path: platform.MeasurementsPath + "/{id}", serve: need(access.DataRead, s.getMeasurement), scope: filtered,
			summary: "Show a measurement", answer: shared("Measurement")},
		{id: "deleteMeasurement", method: "DELETE", path: platform.MeasurementsPath + "/{id}", serve: need(access.DataWrite, orFromArchive(s.deleteMeasurement)), scope: denied, parameters: fromArchiveParameter,
			summary: "Delete a measurement", audit: "measurement.removed", before: s.getMeasurement},
	})
}

// source parses the named query parameter as a managed object ID. It returns 0 if the parameter is
// absent, and records an error if the ID is invalid.
func (p *parameters) source(name string) ids.Object {
	text := p.text(name)
	if text == "" {
		return 0
	}
	id, err := ids.ParseObject(text)
	if err != nil || id == 0 {
		p.fault("%s=%s is not a valid managed object ID", name, text)
	}
	return id
}

// objectIDs parses the named query parameter as a list of managed object IDs, and drops repeated IDs. It returns nil if
// the parameter is absent, and records an error if the list is empty or has an invalid ID.
func (p *parameters) objectIDs(name string) (list []ids.Object) {
	for _, text := range p.list(name) {
		id, err := ids.ParseObject(text)
		if err != nil || id == 0 {
			p.fault("%s=%.40s is not a valid managed object ID", name, text)
		}
		list = append(list, id)
	}
	if list == nil && p.values.Has(name) {
		p.fault("the query parameter %q must list at least one ID", name)
	}
	return distinct(list)
}

// measurementFilter parses the query parameters that select measurements.
func (p *parameters) measurementFilter() api.MeasurementFilter {
	f := api.MeasurementFilter{
		Source: p.source("source"), Type: p.text("type"), Fragment: p.text("valueFragmentType"), Series: p.text("valueFragmentSeries"),
		From: p.time("dateFrom"), To: p.time("dateTo"),
	}
	if fragment := p.text("fragmentType"); fragment != "" {
		if f.Fragment != "" && f.Fragment != fragment {
			p.fault("the parameters fragmentType and valueFragmentType are synonyms, so they must not have different values")
		}
		f.Fragment = fragment
	}
	f.HasSource = f.Source != 0
	f.Revert = p.bool("revert")
	return f
}

func (s *site) listMeasurements(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	zone := q.zone()
	f := q.measurementFilter()
	f.Devices = s.selectedDevices(r, q)
	g := q.paging(platform.DefaultPageSize)
	form := q.format(r)
	if q.err != nil {
		return answer{}, q.err
	}
	isTable := form == mediaCSV || form == mediaExcel
	if isTable && q.text("pageSize") == "" {
		return s.wholeMeasurementTable(w, r, form, f, g.page(), cmp.Or(zone, time.UTC)), nil
	}
	if isTable {
		return s.measurementTablePage(r, form, f, g, cmp.Or(zone, time.UTC))
	}
	list, err := s.telemetry(r).Measurements(r.Context(), f, g.page())
	a, err := pageOf(r, platform.MeasurementsList, mediaMeasurements, g, list, platform.AppendMeasurement, err)
	a.form = form
	return a, err
}

// createMeasurement stores a single measurement or a list of measurements. The response has the same
// form as the request.
func (s *site) createMeasurement(w http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	members, err := platform.ParseFragments(body)
	if err != nil {
		return answer{}, err
	}
	collection := members.Get(platform.MeasurementsList)
	raws := []json.RawMessage{body}
	if collection != nil {
		err = members.Without(platform.PageFields...).Only(platform.MeasurementsList)
		if err != nil {
			return answer{}, err
		}
		if err := json.Unmarshal(collection, &raws); err != nil {
			return answer{}, api.Refuse(api.ErrUnprocessable, "The field %s must be an array.", platform.MeasurementsList)
		}
	}
	wanted := make([]platform.Measurement, len(raws))
	for i, raw := range raws {
		wanted[i], err = platform.ParseNewMeasurement(raw)
		if err != nil && collection != nil {
			err = fmt.Errorf("%w (%s[%d])", err, platform.MeasurementsList, i)
		}
		if err != nil {
			return answer{}, err
		}
	}
	made, err := s.storeMeasurements(r, body, wanted, collection != nil)
	if err != nil {
		return answer{}, err
	}
	base := baseOf(r)
	if collection == nil {
		return answer{
			status: http.StatusCreated, media: mediaMeasurement, body: platform.AppendMeasurement(nil, &made[0], base),
			location: base + platform.MeasurementsPath + "/" + made[0].ID,
		}, nil
	}
	out := []byte(`{"` + platform.MeasurementsList + `":[`)
	for i := range made {
		if i > 0 {
			out = append(out, ',')
		}
		out = platform.AppendMeasurement(out, &made[i], base)
	}
	return answer{status: http.StatusCreated, media: mediaMeasurements, body: append(out, "]}"...)}, nil
}

// storeMeasurements stores the measurements of a request. Repeating the request stores nothing twice, unless it has a
// single measurement and no Idempotency-Key.
func (s *site) storeMeasurements(r *http.Request, body []byte, wanted []platform.Measurement, isCollection bool) ([]platform.Measurement, error) {
	data := s.telemetry(r)
	key, err := requestKeyOf(r, body)
	if err != nil {
		return nil, err
	}
	if _, isTransient := data.(transient); isTransient || key.IsZero() && !isCollection {
		return data.CreateMeasurements(r.Context(), wanted)
	}
	return data.CreateMeasurementsOnce(r.Context(), wanted, key)
}

func (s *site) getMeasurement(_ http.ResponseWriter, r *http.Request) (answer, error) {
	m, err := s.telemetry(r).Measurement(r.Context(), r.PathValue("id"))
	return itemOf(r, mediaMeasurement, &m, platform.AppendMeasurement, err)
}

func (s *site) deleteMeasurement(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.telemetry(r).DeleteMeasurement(r.Context(), r.PathValue("id"))
}

func (s *site) deleteMeasurements(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	f := q.measurementFilter()
	if !f.HasSource && f.From.IsZero() && f.To.IsZero() {
		q.unprocessable("No measurements were deleted. Specify at least one of the parameters \"source\", \"dateFrom\" and \"dateTo\".")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	return answer{}, s.changeOnce(r, nil, func(r *http.Request) error { return s.telemetry(r).DeleteMeasurements(r.Context(), f) })
}

// unprocessable records an error with status 422, for a request that is well-formed but cannot be carried
// out. As with the method fault, only the first recorded error is kept.
func (p *parameters) unprocessable(format string, args ...any) {
	if p.err == nil {
		p.err = api.Refuse(api.ErrUnprocessable, format, args...)
	}
}

// aggregations maps each value of the query parameter aggregationType to its interval.
var aggregations = map[string]series.Interval{"DAILY": {Count: 1, Unit: 'd'}, "HOURLY": {Count: 1, Unit: 'h'}, "MINUTELY": {Count: 1, Unit: 'm'}}

// getSeries responds with a table of several measurement series of one source, either as stored or
// aggregated by interval.
func (s *site) getSeries(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	zone := q.zone()
	form := q.format(r)
	query := api.SeriesQuery{Zone: zone, Source: q.source("source"), From: q.time("dateFrom"), To: q.time("dateTo"), Series: q.list("series"), Revert: q.bool("revert")}
	if query.Source == 0 || query.From.IsZero() || query.To.IsZero() {
		q.fault("the query parameters \"source\", \"dateFrom\" and \"dateTo\" are required")
	}
	if kind := q.text("aggregationType"); kind != "" {
		var known bool
		query.Interval, known = aggregations[strings.ToUpper(kind)]
		if !known {
			q.fault("aggregationType=%s is not valid: it must be one of DAILY, HOURLY, MINUTELY", kind)
		}
	}
	if text := q.text("aggregationInterval"); text != "" {
		interval, err := series.ParseInterval(text)
		if err != nil {
			q.reject("aggregationInterval", "%v", err)
		}
		query.Interval = interval
	}
	for _, name := range q.list("aggregationFunction") {
		function, err := series.ParseFunction(name)
		if err != nil {
			q.reject("aggregationFunction", "%v", err)
		}
		query.Functions = append(query.Functions, function)
	}
	if len(query.Functions) > 0 && query.Interval.Count == 0 {
		q.fault("the parameter aggregationFunction requires the parameter aggregationInterval")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	if len(query.Functions) == 0 {
		query.Functions = []series.Function{"min", "max"}
	}
	if form == mediaCSV || form == mediaExcel {
		return s.seriesFile(w, r, form, query), nil
	}
	found, err := s.telemetry(r).Series(r.Context(), query)
	if err != nil {
		return answer{}, err
	}
	return answer{status: http.StatusOK, media: mediaSeries, body: platform.AppendSeriesTable(nil, &found)}, nil
}

// listSupported returns a handler that lists the kinds of measurement that a device or other managed object
// has reported. The argument name converts each measurement series into a list item, and duplicate items are
// omitted. The argument member names the JSON field that holds the list.
func (s *site) listSupported(member string, name func(series.Series) string) handler {
	return onObject(func(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
		all, err := s.telemetry(r).SupportedSeries(r.Context(), id)
		if err != nil {
			return answer{}, err
		}
		names := []string{}
		seen := map[string]bool{}
		for _, one := range all {
			if n := name(one); !seen[n] {
				seen[n] = true
				names = append(names, n)
			}
		}
		return jsonAnswer(platform.MediaObject, map[string][]string{member: names}, nil)
	})
}
