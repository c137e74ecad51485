package admin

import (
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strconv"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	mediaProtocol  = "lwm2mdeviceprotocol"
	mediaProtocols = "lwm2mdeviceprotocolcollection"
	mediaMapping   = "lwm2mresourcemapping"
	protocolsList  = "deviceProtocols"
)

// protocolRoutes returns the API routes that manage LwM2M object definitions and the mappings of their
// resources. The protocol store writes the audit entries.
func (s *site) protocolRoutes() []route {
	if s.Protocols == nil {
		return nil
	}
	const mappingPath = api.ProtocolsPath + "/{objectId}/resources/{resourceId}"
	file := tree{"application/xml": tree{}, "multipart/form-data": tree{"type": "object", "required": []string{"file"},
		"properties": tree{"file": tree{"type": "string", "contentMediaType": "application/xml"}}}}
	return inArea("lwm2m", []route{
		{id: "listProtocols", method: "GET", path: api.ProtocolsPath, serve: need(access.ProtocolRead, withInput(pagingOf, s.listProtocols)), scope: neutral,
			summary: "List the device protocols (LwM2M object definitions) in effect: the tenant's own, inherited and built-in", query: pagingParams,
			answer: pageSchema("deviceProtocols", shared("ProtocolSummary")), limit: noTimeout},
		{id: "uploadProtocols", method: "POST", path: api.ProtocolsPath, serve: need(access.ProtocolWrite, s.uploadProtocols), scope: denied,
			summary: "Upload an object definition file (DDF) of at most 4 MiB; either all of its definitions are stored or none", query: "dryRun replace", form: file,
			status: http.StatusCreated, answer: shared("UploadedProtocols"), otherAnswers: answers{http.StatusOK: shared("UploadedProtocols")},
			limit: noTimeout},
		{id: "getProtocol", method: "GET", path: api.ProtocolsPath + "/{objectId}", serve: need(access.ProtocolRead, s.getProtocol), scope: filtered,
			summary: "Show the definition of an object, with the mappings of its resources", query: "version", answer: shared("Protocol")},
		{id: "deleteProtocol", method: "DELETE", path: api.ProtocolsPath + "/{objectId}", serve: need(access.ProtocolWrite, s.removeProtocol), scope: denied,
			summary: "Delete the tenant's own definition of an object and its mappings, so " +
				"that any inherited definition and mappings apply again", query: "version"},
		{id: "setMapping", method: "PUT", path: mappingPath, serve: need(access.ProtocolWrite, withBody(s.storeMapping)), scope: denied,
			summary: "Map the values of a resource to measurements, events, alarms or custom actions", query: "version", body: shared("Mapping"),
			example: `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"},"autoObserve":true}`, answer: shared("Mapping")},
		{id: "deleteMapping", method: "DELETE", path: mappingPath, serve: need(access.ProtocolWrite, s.deleteMapping), scope: denied,
			summary: "Delete the tenant's own mapping of a resource, so that any inherited mapping applies again", query: "version"},
		{id: "tryMapping", method: "POST", path: mappingPath + "/trial", serve: need(access.ProtocolRead, s.tryMapping), scope: denied,
			summary: "Test a mapping on a specified value and on devices' last known values, without storing anything",
			query:   "version", body: shared("MappingTrial"), example: `{"mapping":{"event":{"type":"a","text":"b"}},"value":"21.5"}`,
			answer: shared("MappingTried"), quotaFree: true},
	})
}

// version parses the query parameter "version" as an LwM2M object version. It returns the zero version
// if the parameter is absent.
func (p *parameters) version() (v lwm2m.Version) {
	text := p.text("version")
	if text == "" {
		return v
	}
	v, err := lwm2m.ParseVersion(text)
	if err != nil {
		p.fault("version=%.40s is not a valid object version; use a version such as 1.0", text)
	}
	if v.IsZero() {
		return devicetype.VersionZero
	}
	return v
}

// pathID parses the named segment of the URL path as an LwM2M object or resource ID. The argument what is a
// phrase, such as "an object", that names the kind of ID in the error message.
func pathID(r *http.Request, name, what string) (uint16, error) {
	text := r.PathValue(name)
	id, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "%.40q is not a valid ID for %s: it must be a number from 0 to 65535.", text, what)
	}
	return uint16(id), nil
}

// objectVersion reads the object ID from the path, and its version from the query.
func objectVersion(r *http.Request) (object uint16, v lwm2m.Version, err error) {
	q := parseQuery(r.URL.RawQuery)
	v = q.version()
	if q.err != nil {
		return 0, v, q.err
	}
	object, err = pathID(r, "objectId", "an object")
	return object, v, err
}

// listProtocols responds with a page of the object definitions that apply to the caller's tenant,
// ordered by object ID and version.
func (s *site) listProtocols(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	// The key is the list's cursor. Within an object, built-in definitions (Origin 0) sort last.
	key := func(p *api.DeviceProtocol) string {
		o := p.Object
		var builtIn byte
		if p.Origin == 0 {
			builtIn = 1
		}
		return string([]byte{byte(o.ID >> 8), byte(o.ID), builtIn, o.Version.Major, o.Version.Minor})
	}
	all, err := s.Protocols.InForce(callerOf(r).Tenant)
	if err != nil {
		return answer{}, err
	}
	list, err := cutSorted(g.page(), all, key)
	item := func(dst []byte, p *api.DeviceProtocol, _ string) []byte {
		return devicetype.AppendSummary(dst, p.Protocol, p.Created, p.Updated)
	}
	return pageOf(r, protocolsList, mediaProtocols, g, list, item, err)
}

func (s *site) getProtocol(_ http.ResponseWriter, r *http.Request) (answer, error) {
	object, v, err := objectVersion(r)
	if err != nil {
		return answer{}, err
	}
	p, err := s.Protocols.Protocol(callerOf(r).Tenant, object, v)
	if err != nil {
		return answer{}, err
	}
	show := s.Protocols.FilterShower(r.Context(), callerOf(r).Tenant)
	if callerOf(r).Scope.Limited() { // the filters of decoders may name foreign groups and devices
		show = func(search.Selection) string { return "" }
	}
	p.Protocol = p.Protocol.WithShownFilters(show)
	return answer{status: http.StatusOK, media: mediaProtocol, body: devicetype.AppendProtocol(nil, p.Protocol, p.Created, p.Updated)}, nil
}

func (s *site) removeProtocol(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	q.only("version")
	if q.err != nil {
		return answer{}, q.err
	}
	object, v, err := objectVersion(r)
	if err != nil {
		return answer{}, err
	}
	return answer{}, s.Protocols.RemoveProtocol(r.Context(), callerOf(r), object, v)
}

// uploadProtocols stores the object definitions of an uploaded DDF file. It responds with status 201,
// or with 200 for a dry run.
func (s *site) uploadProtocols(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	how := api.ProtocolUpload{DryRun: q.bool("dryRun"), Replace: q.bool("replace"), Consent: consentOf(r)}
	if q.err != nil {
		return answer{}, q.err
	}
	err := moveToPool(s.slots.uploads, w, r)
	if err != nil {
		return answer{}, err
	}
	file, err := readUploadedFile(w, r, model.MaxDDFBytes)
	if err != nil {
		return answer{}, err
	}
	u, err := s.Protocols.Upload(r.Context(), callerOf(r), file, how)
	if errors.Is(err, api.ErrUnprocessable) {
		return refuseDefinitions(err, file)
	}
	if err != nil {
		return answer{}, err
	}
	a := answer{status: http.StatusCreated, media: mediaProtocols, body: appendUploaded(nil, &u)}
	if how.DryRun {
		a.status = http.StatusOK
	} else if len(u.Objects) == 1 {
		o := u.Objects[0].Object
		a.location = baseOf(r) + api.ProtocolsPath + "/" + strconv.Itoa(int(o.ID)) + "?version=" + o.Version.String()
	}
	return a, nil
}

// appendUploaded appends the result of a definition upload to dst, as JSON of the form
// {"deviceProtocols":[…],"remarks":[{"line","object","resource","text"}]}.
func appendUploaded(dst []byte, u *api.UploadedProtocols) []byte {
	shown := api.UploadedProtocolsJSON{Protocols: []devicetype.UploadJSON{}, Remarks: definitionNotes(u.Remarks)}
	for i := range u.Objects {
		shown.Protocols = append(shown.Protocols, u.Objects[i].JSON())
	}
	return appendPlain(dst, &shown, "")
}

func definitionNotes(notes []model.Note) []platform.Remark {
	shown := make([]platform.Remark, len(notes))
	for i, n := range notes {
		shown[i] = platform.Remark{Line: n.Line, Object: n.Object, Resource: n.Resource, Text: n.Text}
	}
	return shown
}

// refuseDefinitions returns an error response that lists the errors of an object definition file in the
// field "faults". If the file itself has no errors, it returns err unchanged.
func refuseDefinitions(err error, file []byte) (answer, error) {
	_, cause := model.ReadDDF(file)
	faulty, is := errors.AsType[*model.DDFError](cause)
	if !is {
		return answer{}, err
	}
	return refuseWithFaults(err, definitionNotes(faulty.Faults))
}

func (s *site) deleteMapping(w http.ResponseWriter, r *http.Request) (answer, error) {
	return s.storeMapping(w, r, nil)
}

// storeMapping stores the mapping of the resource named in the request path. A nil body deletes the
// mapping.
func (s *site) storeMapping(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	object, v, err := objectVersion(r)
	if err != nil {
		return answer{}, err
	}
	id, err := pathID(r, "resourceId", "a resource")
	if err != nil {
		return answer{}, err
	}
	m, err := s.Protocols.Map(r.Context(), callerOf(r), object, v, id, body)
	if err != nil || body == nil {
		return answer{}, err
	}
	shown := m.WithShownFilters(s.Protocols.FilterShower(r.Context(), callerOf(r).Tenant))
	return answer{status: http.StatusOK, media: mediaMapping, body: devicetype.AppendMapping(nil, shown)}, nil
}

// readUploadedFile returns the file uploaded with a request. The file is either the whole body or the only
// file of a multipart form, and the body may be compressed. The argument most is the size limit in bytes; a
// longer file yields ErrTooLarge.
func readUploadedFile(w http.ResponseWriter, r *http.Request, most int) ([]byte, error) {
	tooLarge := api.Refuse(api.ErrTooLarge, "The file is larger than the limit of %d bytes. Split it into smaller files.", most)
	maxBody := most + around // allow for the multipart form around the file
	if r.ContentLength > int64(maxBody) {
		return nil, tooLarge
	}
	r.Body = http.MaxBytesReader(w, r.Body, int64(maxBody))
	from, err := decompressBody(r, uploaded{r.Body, http.NewResponseController(w), most}, maxBody)
	if err != nil {
		return nil, err
	}
	kind, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/form-data" {
		return readAtMost(from, most, tooLarge)
	}
	var file []byte
	parts := multipart.NewReader(from, params["boundary"])
	for {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF && file != nil:
			return file, nil
		case err == io.EOF:
			return nil, api.Refuse(api.ErrBadRequest, "The multipart form does not contain a file.")
		case err != nil:
			return nil, brokeOff(err)
		case part.FileName() == "" && part.FormName() != platform.FilePart:
			continue
		case file != nil:
			return nil, api.Refuse(api.ErrBadRequest, "The multipart form contains several files. Upload each file in a separate request.")
		}
		if file, err = readAtMost(part, most, tooLarge); err != nil {
			return nil, err
		}
	}
}

// readAtMost reads a file to its end. The argument most is the size limit in bytes; for a longer file, it
// returns the error tooLarge.
func readAtMost(from io.Reader, most int, tooLarge error) ([]byte, error) {
	file, err := io.ReadAll(io.LimitReader(from, int64(most)+1))
	switch {
	case err != nil:
		return nil, brokeOff(err)
	case len(file) > most:
		return nil, tooLarge
	}
	return file, nil
}
