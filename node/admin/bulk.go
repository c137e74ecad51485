package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/credentials"
)

// noBulk is a node without connector devices.
type noBulk struct{}

var errNoBulk = api.Refuse(api.ErrNotFound, "This node does not support importing devices from a file.")

func (noBulk) Upload(context.Context, api.BulkFile, io.Reader) (ids.Operation, error) {
	return 0, errNoBulk
}
func (noBulk) Results(context.Context, ids.Operation, bool, io.Writer) error { return errNoBulk }
func (noBulk) Export(context.Context, bool, []ids.Object, io.Writer) error   { return errNoBulk }
func (noBulk) Retire(context.Context) error                                  { return nil }
func (noBulk) Connector() ids.Object                                         { return 0 }

// bulkRoutes answer in CSV, and take as long as the client reads.
func (s *site) bulkRoutes() []route {
	file := tree{"multipart/form-data": uploadForm, mediaCSV: tree{"type": "string"}, mediaExcel: tree{"type": "string", "format": "binary"}}
	return inArea("lwm2m", []route{
		{id: "getConnector", method: "GET", path: api.ConnectorPath, serve: need(access.InventoryRead, s.getConnector), scope: denied,
			summary: "Show the ID of the tenant's connector device", answer: shared("ObjectLink")},
		{id: "exportDevices", method: "GET", path: api.BulkPath, serve: needRaw(access.InventoryRead, http.HandlerFunc(s.exportDevices)), scope: denied, selects: bySet,
			summary: "Export all devices, or the selected ones, as a CSV file that can be imported again; a platform-admin can include the devices' keys",
			query:   "keys ids", text: mediaCSV,
			limit: noTimeout},
		{id: "importDevices", method: "POST", path: api.BulkPath, serve: need(access.DeviceAdmin, s.uploadDevices), scope: denied,
			summary: "Import devices from a file of at most 10 MB; the returned operation shows the progress. With " +
				"dryRun, the response has status 200 and lists the errors in the first 20 lines",
			query: "dryRun update encoding", parameters: formatParameter("The format of the file. The default, csv, also recognizes an .xlsx workbook.", "csv", "leshan", "wakaama", "xlsx"),
			form: file, status: http.StatusAccepted, answer: operationSchema,
			otherAnswers: answers{http.StatusOK: schemaOf[api.FileCheck]("FileCheck", nil)}, audit: "devices.imported", anyAccept: true, limit: noTimeout},
		{id: "deleteDevices", method: "DELETE", path: api.BulkPath, serve: need(access.DeviceAdmin, s.uploadDevices), scope: denied,
			summary: "Delete the devices whose endpoint names are listed in a file", query: "encoding", form: file, status: http.StatusAccepted, answer: operationSchema,
			audit: "devices.removed", plans: true, anyAccept: true, limit: noTimeout},
		{id: "getDeviceFileResults", method: "GET", path: api.BulkPath + "/{operation}/results", serve: needRaw(access.OperationRead, http.HandlerFunc(s.bulkResults)), scope: denied,
			summary: "List the result for each line of an uploaded device file", query: "withCodes", text: mediaCSV, limit: noTimeout},
	})
}

// uploadDevices answers 202: the file is safe, and its operation tells the rest.
func (s *site) uploadDevices(w http.ResponseWriter, r *http.Request) (answer, error) {
	u := api.BulkFile{Remove: r.Method == http.MethodDelete, Form: connector.CSV, Creator: callerOf(r).Actor()}
	q := parseQuery(r.URL.RawQuery)
	encoding := q.text("encoding")
	if q.err != nil {
		return answer{}, q.err
	}
	dry := false
	if !u.Remove {
		if dry, u.Update = q.bool("dryRun"), q.bool("update"); q.err != nil {
			return answer{}, q.err
		}
		name, known := q.text("format"), false
		if name == "xlsx" { // a workbook is recognized by its contents
			name = "csv"
		}
		if u.Form, known = connector.ParseForm(name); !known {
			return answer{}, api.Refuse(api.ErrBadRequest, "format=%s is not valid: it must be xlsx, csv, leshan or wakaama.", name)
		}
	}
	err := moveToPool(s.slots.uploads, w, r)
	if err != nil {
		return answer{}, err
	}
	sent, err := fileOf(w, r)
	if err != nil {
		return answer{}, err
	}
	file, err := readDeviceFile(r.Context(), sent, u, cmp.Or(encoding, sent.charset))
	if err != nil {
		return answer{}, err
	}
	if dry {
		return s.checkFile(r, u, file)
	}
	if u.Update { // it may replace keys
		if err := callerOf(r).Must(access.CredentialsWrite); err != nil {
			return answer{}, err
		}
	}
	u.File = sent.name
	if u.Remove {
		return s.planFileDeletion(r, u, file)
	}
	u.Consent = credentials.ConsentOf(consentOf(r))
	return s.startFile(r, u, file)
}

// planFileDeletion finds the end devices and the replaced devices that the deletion of a file's devices would take with it.
func (s *site) planFileDeletion(r *http.Request, u api.BulkFile, file []byte) (answer, error) {
	named, err := s.devicesInFile(r, file)
	if err != nil {
		return answer{}, err
	}
	d, err := s.findDeletion(r, named, api.Cascade{})
	if err != nil {
		return answer{}, err
	}
	d.Implied = []string{api.DeleteDevices}
	apply := func(api.Consent) (answer, error) { return s.startFile(r, u, file) }
	return answer{pending: &pendingChange{plan: d.Plan, apply: apply, file: file}}, nil
}

// devicesInFile returns the devices whose endpoint names a file lists. The job reports the file's faults.
func (s *site) devicesInFile(r *http.Request, file []byte) (devices []ids.Object, err error) {
	lines, unreadable := provision.NewReader(bytes.NewReader(file), provision.Options{Names: true})
	var mu sync.Mutex // guards devices
	lookups, ctx := errgroup.WithContext(r.Context())
	lookups.SetLimit(atOnce)
	for unreadable == nil && ctx.Err() == nil {
		var line provision.Line
		line, unreadable = lines.Next()
		if line.Device.Endpoint == "" {
			continue
		}
		lookups.Go(func() error {
			e, err := s.in(r).ExternalID(ctx, platform.Serial, line.Device.Endpoint)
			if errors.Is(err, api.ErrNotFound) {
				return nil
			}
			mu.Lock()
			defer mu.Unlock()
			devices = append(devices, e.Object)
			return err
		})
	}
	err = lookups.Wait()
	return devices, cmp.Or(err, r.Context().Err())
}

// startFile hands a file to the connector, and responds with the operation that works on it.
func (s *site) startFile(r *http.Request, u api.BulkFile, file []byte) (answer, error) {
	id, err := s.Bulk(callerOf(r).Tenant).Upload(r.Context(), u, bytes.NewReader(file))
	if err != nil {
		return answer{}, err
	}
	p, err := s.in(r).Operation(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	a := operationAnswer(r, http.StatusAccepted, &p)
	a.location = baseOf(r) + platform.OperationsPath + "/" + id.String()
	return a, nil
}

// around is what a form has around its file, bytes.
const around = 64 << 10

// sentFile is the file of a request, with the name and the charset that its headers give, if any.
type sentFile struct {
	uploaded
	name, charset string
}

// fileOf is the file of a request: its body, or the part of a form that is a file.
func fileOf(w http.ResponseWriter, r *http.Request) (sentFile, error) {
	if r.ContentLength > provision.MaxFile+around {
		return sentFile{}, api.Refuse(api.ErrTooLarge, "The file is larger than the limit of %d bytes. Split it into smaller files.", provision.MaxFile)
	}
	r.Body = http.MaxBytesReader(w, r.Body, provision.MaxFile+around)
	control := http.NewResponseController(w)
	kind, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/form-data" {
		return sentFile{uploaded{r.Body, control, provision.MaxFile}, "", params["charset"]}, nil
	}
	parts := multipart.NewReader(r.Body, params["boundary"])
	for {
		part, err := parts.NextPart()
		if err != nil {
			return sentFile{}, api.Refuse(api.ErrBadRequest, "The multipart form does not contain a file.")
		}
		if part.FileName() != "" || part.FormName() == platform.FilePart {
			_, ofPart, _ := mime.ParseMediaType(part.Header.Get("Content-Type")) // a part need not have a type
			return sentFile{uploaded{part, control, provision.MaxFile}, part.FileName(), ofPart["charset"]}, nil
		}
	}
}

// uploaded gives each read its own time, and tells what is wrong with a body in the words
// of the API.
type uploaded struct {
	io.Reader
	control *http.ResponseController
	most    int // bytes
}

func (u uploaded) Read(b []byte) (int, error) {
	soon := time.Now().Add(readTimeout)
	_ = u.control.SetReadDeadline(soon) // where they can be set
	_ = u.control.SetWriteDeadline(soon.Add(writeTimeout))
	n, err := u.Reader.Read(b)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return n, api.Refuse(api.ErrTooLarge, "The file is larger than the limit of %d bytes. Split it into smaller files.", u.most)
	}
	if err != nil && err != io.EOF {
		return n, api.Refuse(api.ErrBadRequest, "The request body could not be read completely.")
	}
	return n, err
}

func (s *site) bulkResults(w http.ResponseWriter, r *http.Request) {
	id, err := ids.ParseOperation(r.PathValue("operation"))
	if err != nil {
		s.refuse(w, r, "lwm2m", api.Refuse(api.ErrNotFound, "There is no operation with ID %q.", r.PathValue("operation")))
		return
	}
	q := parseQuery(r.URL.RawQuery)
	withCodes := q.bool("withCodes")
	if q.err != nil {
		s.refuse(w, r, "lwm2m", q.err)
		return
	}
	s.stream(w, r, "results-"+id.String()+".csv", func(to io.Writer) error {
		return s.Bulk(callerOf(r).Tenant).Results(r.Context(), id, withCodes, to)
	})
}

// exportDevices gives keys to who may do everything, and leaves a trace of that.
func (s *site) exportDevices(w http.ResponseWriter, r *http.Request) {
	q, by := parseQuery(r.URL.RawQuery), callerOf(r)
	keys := q.bool("keys")
	only := q.objectIDs("ids")
	selection := s.readSet(r, q)
	selected := s.devicesOf(r, q, selection, keys)
	if selected != nil {
		only = append([]ids.Object{}, selected.Among(only)...) // nil would export all devices
	}
	what := "keys of all devices"
	if only != nil {
		what = "keys of " + human.Count(int64(len(only)), "device")
	}
	err := q.err
	if err == nil && keys {
		if err = by.Must(access.PlatformAdmin); err == nil {
			err = s.Access.Record(r.Context(), by, access.Record{Activity: "devices.exported", What: what})
		}
	}
	if err != nil {
		s.refuse(w, r, "lwm2m", err)
		return
	}
	s.stream(w, r, "devices.csv", func(to io.Writer) error { return s.Bulk(by.Tenant).Export(r.Context(), keys, only, to) })
}

// stream sends a file of devices while it is being written. A failure before the first byte produces an error
// response. A later failure closes the connection, so that the client cannot mistake a partial file for a complete one.
func (s *site) stream(w http.ResponseWriter, r *http.Request, name string, write func(io.Writer) error) {
	s.streamCSV(w, r, "lwm2m", name, csvPrefix(r), func(to io.Writer) error { return write(csvFor(callerOf(r), to, ';')) })
}

// streamCSV is stream for any area of the API. The file begins with prefix.
func (s *site) streamCSV(w http.ResponseWriter, r *http.Request, area, name, prefix string, write func(io.Writer) error) {
	out := &streamed{w: w, control: http.NewResponseController(w), head: func() {
		w.Header().Set("Content-Type", "text/csv;charset=UTF-8")
		w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
		_, _ = io.WriteString(w, prefix) // the next write fails too
	}}
	err := moveToPool(s.Exports, w, r)
	if err == nil {
		err = write(out)
	}
	switch {
	case err != nil && !out.begun:
		s.refuse(w, r, area, err)
	case err != nil:
		s.Logger.Warn("a file download was interrupted before the file was complete", "path", r.URL.Path, "error", err)
		panic(http.ErrAbortHandler)
	}
}

// streamed gives each write its own time.
type streamed struct {
	w       http.ResponseWriter
	control *http.ResponseController
	head    func()
	begun   bool
}

func (s *streamed) Write(b []byte) (int, error) {
	if !s.begun {
		s.head()
		s.begun = true
	}
	_ = s.control.SetWriteDeadline(time.Now().Add(readTimeout)) // where it can be set
	return s.w.Write(b)
}

func (s *site) getConnector(_ http.ResponseWriter, r *http.Request) (answer, error) {
	id := s.Bulk(callerOf(r).Tenant).Connector().String()
	return jsonAnswer(platform.MediaPlatform, map[string]string{"id": id, "self": baseOf(r) + platform.ObjectsPath + "/" + id}, nil)
}
