package admin

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
)

// importFlushPause is the time between two reports of an import's progress.
const importFlushPause = time.Second

// MeasurementImportRoutes returns the API route that imports a file of past readings. The function storeOf looks up
// the measurements of a tenant.
func MeasurementImportRoutes(service *historyimport.Service, storeOf func(tenant string) historyimport.Store) RouteSet {
	return RouteSet{func(s *site) []route {
		const needs = access.DataWrite | access.DataRead | access.InventoryRead // the report shows devices and stored values
		serve := func(w http.ResponseWriter, r *http.Request) (answer, error) {
			tenant := callerOf(r).Tenant
			return s.importMeasurements(w, r, service, historyimport.Tenant{ID: tenant, Directory: s.in(r), Store: storeOf(tenant), Storage: s.Storage})
		}
		file := tree{"type": "string", "format": "binary"}
		return []route{{
			id: "importMeasurements", method: "POST", path: historyimport.Path, serve: need(needs, serve), scope: denied,
			plans: true, anyAccept: true, quotaFree: true, // the service reserves quota for the readings, not for the file
			summary: "Import past readings from a CSV, xlsx or Parquet file. Repeating the request stores nothing twice. " +
				"A client that accepts " + historyimport.MediaEvents + " gets a line with the member progress or problem for each step, " +
				"and a last line with the member report or error",
			area: "measurement", limit: fileTransfer, parameters: importParameters(), answer: importReportSchema, text: historyimport.MediaEvents,
			form: tree{mediaCSV: file, mediaExcel: file, "application/octet-stream": file},
		}}
	}}
}

var importReportSchema = schemaOf[historyimport.Report]("MeasurementImport", notes{
	"readings":      "The number of readings that could be read from the file.",
	"devices":       "The number of devices that were found.",
	"added":         "The number of readings that were stored, including those that replace others.",
	"present":       "The number of readings that were stored already.",
	"replaced":      "The number of stored values that were removed.",
	"problems":      "The number of rows and readings that were not imported. The import is complete only if it is 0.",
	"file":          "How the file was understood.",
	"firstProblems": fmt.Sprintf("The first %d problems, in the order of their rows.", historyimport.MaxListedProblems),
	"causes":        "Each cause of the problems once, with the number of its problems, the first of them, and the first rows.",
	"extent":        fmt.Sprintf("The time range of the readings, and their first %d devices and series.", historyimport.MaxListedInExtent),
	"sample":        "With the parameter sample, the first rows as a small file, with which a dry run can try options.",
})

func importParameters() []parameter {
	boolean := tree{"type": "boolean"}
	all := []parameter{
		{name: historyimport.ParamDryRun, schema: boolean, description: "Store nothing, but report what would happen."},
		{name: historyimport.ParamReplace, schema: boolean,
			description: "Replace stored values that differ from those of the file. If there are any, the request needs a confirmation."},
		{name: historyimport.ParamNotify, schema: boolean, description: "Send the imported readings to subscriptions and streams."},
		{name: historyimport.ParamOtherUnits, schema: boolean, description: "Store readings even if their series has another unit."},
		{name: historyimport.ParamOtherCase, schema: boolean,
			description: "Start a series even if the device has one whose name differs only in upper and lower case."},
		{name: historyimport.ParamSample, schema: boolean, description: "Store and check nothing, and report only the member sample."},
	}
	for _, f := range source.Fields {
		schema := tree{"type": "string"}
		if f.Choices != nil {
			schema["enum"] = f.Choices
		}
		if f.IsList {
			schema = tree{"type": "array", "items": schema}
		}
		words := strings.Split(f.Help, "`")
		for i := 1; i < len(words); i += 2 {
			words[i] = strings.ToLower(words[i])
		}
		all = append(all, parameter{name: f.Name, schema: schema, description: upperFirst(strings.Join(words, "")) + "."})
	}
	return all
}

// parseImportRequest rejects unknown parameters, because ignoring one could store wrong readings.
func parseImportRequest(r *http.Request) (request historyimport.Request, err error) {
	q := parseQuery(r.URL.RawQuery)
	q.only((&route{parameters: importParameters()}).parameterNames()...)
	request.DryRun = q.bool(historyimport.ParamDryRun)
	request.Replace = q.bool(historyimport.ParamReplace)
	request.Notify = q.bool(historyimport.ParamNotify)
	request.OtherUnits = q.bool(historyimport.ParamOtherUnits)
	request.OtherCase = q.bool(historyimport.ParamOtherCase)
	request.Sample = q.bool(historyimport.ParamSample)
	for _, f := range source.Fields {
		heard(f.Name) // source.ParseOptions reads it
	}
	switch {
	case q.err != nil:
		return request, q.err
	case r.ContentLength > source.MaxFileSize:
		return request, historyimport.ErrTooLarge
	case strings.HasPrefix(r.Header.Get("Content-Type"), "multipart/"):
		return request, api.Refuse(api.ErrMediaType, "Send the file itself as the request body, not a form.")
	}
	request.Source, err = source.ParseOptions(q.values)
	return request, err
}

// importAudit is what the audit log says about an import.
type importAudit struct {
	historyimport.Totals
	Replace    bool `json:"replace,omitempty"`
	Notify     bool `json:"notify,omitempty"`
	Incomplete bool `json:"incomplete,omitempty"`
}

// importMeasurements receives a file, and plans its import.
func (s *site) importMeasurements(w http.ResponseWriter, r *http.Request, service *historyimport.Service, to historyimport.Tenant) (answer, error) {
	request, err := parseImportRequest(r)
	if err != nil {
		return answer{}, err
	}
	body, err := decompressBody(r, r.Body, source.MaxFileSize)
	if err != nil {
		return answer{}, err
	}
	events := newImportEvents(w, strings.Contains(strings.Join(r.Header.Values("Accept"), ","), historyimport.MediaEvents))
	received, err := service.Receive(r.Context(), to, body, request)
	if err != nil {
		return answer{}, err
	}
	run := func() {
		if err := s.runImport(w, r, received, request, events); err != nil {
			s.refuse(w, r, "measurement", err)
		}
	}
	apply := func(api.Consent) (answer, error) { return answer{stream: run}, nil }
	return answer{pending: &pendingChange{plan: received.Plan, apply: apply, discard: received.Discard}}, nil
}

// runImport writes the response unless it returns an error.
func (s *site) runImport(w http.ResponseWriter, r *http.Request, received *historyimport.Import, request historyimport.Request, events *importEvents) error {
	// The start has an entry of its own, so that the log also shows an import during which the node was killed.
	audit := func(activity string, totals historyimport.Totals, isIncomplete bool) {
		entry := access.Record{Activity: activity, What: historyimport.Path, After: importAudit{totals, request.Replace, request.Notify, isIncomplete}}
		s.audit(r, entry)
	}
	hasStarted := false
	observer := historyimport.Observer{Event: events.send, Storing: func(totals historyimport.Totals) {
		hasStarted = true
		audit("measurementImport.started", totals, false)
	}}
	// The router's consent has the effect's code also after a token, which covers only the plan's devices.
	report, err := received.Run(r.Context(), consentOf(r), observer)
	if hasStarted {
		audit("measurements.imported", report.Totals, err != nil)
	}
	return s.answerImport(w, r, events, &report, err)
}

// answerImport ends the response with the report or the error. It returns an error that needs an ordinary error response.
func (s *site) answerImport(w http.ResponseWriter, r *http.Request, events *importEvents, report *historyimport.Report, err error) error {
	verdict, sentence := api.Judge(err)
	if err != nil && verdict.Kind != nil && report.Added > 0 && !report.DryRun {
		sentence += fmt.Sprintf(" The import has stored %d of %d readings. Repeat it to store the rest.", report.Added+report.Present, report.Readings)
		err = api.Refuse(verdict.Kind, "%s", sentence)
	}
	last := historyimport.Event{Report: report}
	switch {
	case err != nil && !events.file.begun:
		return err
	case err != nil:
		s.Logger.Warn("an import of measurements was interrupted", "by", callerOf(r).Actor(), "error", err)
		last = historyimport.Event{Error: &platform.Fault{Error: "measurement/" + http.StatusText(verdict.Status), Message: sentence, Info: verdict.Info()}}
	case !events.isWanted:
		a, err := jsonAnswer("", report, nil)
		a.write(w, r)
		return err
	}
	_ = events.send(last) // nobody is left to tell if the client has gone
	_ = events.buffer.Flush()
	return nil
}

// importEvents writes the events of an import. It sends nothing during the first second, so that most faults of a file get
// an error status.
type importEvents struct {
	isWanted bool
	file     *downloadStream
	buffer   *bufio.Writer
	encoder  *json.Encoder
	flushed  time.Time // zero before the first event
}

func newImportEvents(w http.ResponseWriter, isWanted bool) *importEvents {
	e := &importEvents{isWanted: isWanted, file: newExportStream(w)}
	e.file.media = historyimport.MediaEvents
	e.file.name = "import.jsonl"
	e.file.clearDeadline()
	e.buffer = bufio.NewWriterSize(e.file, exportBuffer)
	e.encoder = json.NewEncoder(e.buffer)
	return e
}

func (e *importEvents) send(event historyimport.Event) error {
	if e.flushed.IsZero() {
		e.flushed = time.Now()
	}
	isDue := time.Since(e.flushed) >= importFlushPause
	if !e.isWanted || event.Progress != nil && !isDue {
		return nil
	}
	err := e.encoder.Encode(event)
	if err != nil || event.Progress == nil {
		return err
	}
	e.flushed = time.Now()
	return e.buffer.Flush()
}
