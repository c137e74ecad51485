package admin

import (
	"errors"
	"net/http"
	"strconv"
	"unicode/utf8"

	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// registrationRoutes keep what operators enter about devices. A device whose name begins with
// metadata, template or bulk is found by the ID of its managed object.
func (s *site) registrationRoutes() []route {
	newRegistration, change, registration := registrationSchemas()
	return inArea("lwm2m", []route{
		{id: "listRegistrations", method: "GET", path: platform.RegistrationsPath, serve: need(access.InventoryRead, withInput(pagingOf, s.listRegistrations)), scope: denied,
			summary: "List the device configurations", query: pagingParams, answer: pageSchema("deviceRegistrations", registration)},
		{id: "registerDevice", method: "POST", path: platform.RegistrationsPath, serve: need(access.DeviceAdmin, s.registerDevice), scope: denied,
			summary: "Add a device by creating its configuration. With dryRun, the response has status 200 and lists all errors", query: "dryRun", body: newRegistration,
			example: `{"endpointId":"urn:imei:2","securityMode":"NO_SEC"}`, status: http.StatusCreated, answer: registration,
			otherAnswers: answers{http.StatusOK: schemaOf[api.RegistrationCheck]("RegistrationCheck", nil)}, audit: "device.created"},
		{id: "getRegistrationSchema", method: "GET", path: platform.RegistrationsPath + "/metadata", serve: need(access.InventoryRead, s.registrationSchema), scope: denied,
			summary: "Show the fields of a device configuration as a JSON Schema", answer: shared("JSONSchema")},
		{id: "getRegistrationTemplate", method: "GET", path: platform.RegistrationsPath + "/template", serve: need(access.InventoryRead, s.registrationTemplate), scope: denied,
			summary: "Download a CSV template for importing devices", query: "kind", text: mediaCSV, anyAccept: true},
		{id: "getRegistration", method: "GET", path: platform.RegistrationsPath + "/{id...}", serve: need(access.InventoryRead, withInput(s.deviceNamed, s.getRegistration)), scope: denied,
			summary: "Show the configuration of a device, by name or ID", answer: registration},
		{id: "updateRegistration", method: "PUT", path: platform.RegistrationsPath + "/{id...}", serve: need(access.DeviceAdmin, withInput(s.deviceNamed, s.changeRegistration)), scope: denied,
			summary: "Change fields of a device configuration", body: change, example: `{"name":"Meter 7"}`, answer: registration,
			audit: "device.changed", before: withInput(s.deviceNamed, s.getRegistration)},
		{id: "deleteRegistration", method: "DELETE", path: platform.RegistrationsPath + "/{id...}", serve: need(access.DeviceAdmin, orFromArchive(withInput(s.deviceNamed, s.removeRegistration))), scope: denied, plans: true,
			parameters: fromArchiveParameter,
			summary:    "Delete a device with its keys, measurements, events, alarms and operations", audit: "device.removed", before: withInput(s.deviceNamed, s.getRegistration)},
	})
}

// deviceNamed finds a device by the {id} of the address: the name of its endpoint or,
// where no device has that name, the ID of its managed object. Names of digits are
// usual, so the name counts first.
func (s *site) deviceNamed(r *http.Request) (ids.Object, error) {
	return s.deviceCalled(r, r.PathValue("id"))
}

// deviceCalled is deviceNamed for any text.
func (s *site) deviceCalled(r *http.Request, text string) (ids.Object, error) {
	missing := api.Refuse(api.ErrNotFound, "There is no device with the endpoint name or the ID %q.", text)
	if text == "" || !utf8.ValidString(text) {
		return 0, missing
	}
	e, err := s.in(r).ExternalID(r.Context(), platform.Serial, text)
	if err == nil || !errors.Is(err, api.ErrNotFound) {
		return e.Object, err
	}
	id, err := ids.ParseObject(text)
	if err != nil {
		return 0, missing
	}
	return id, nil
}

// appendRegistration appends id, lastUpdated, suspended and the fields, but for keys.
func appendRegistration(dst []byte, g *api.Registration, _ string) []byte {
	dst = jsontext.AppendString(jsontext.AppendMember(append(dst, '{'), "id"), g.ID.String())
	dst = append(platform.AppendTime(append(jsontext.AppendMember(dst, "lastUpdated"), '"'), g.Changed), '"')
	dst = strconv.AppendBool(jsontext.AppendMember(dst, "suspended"), g.Suspended)
	fields := g.Device.AppendJSON(nil)
	return append(append(dst, ','), fields[1:]...) // there is an endpointId at least
}

func registrationAnswer(status int, g *api.Registration) answer {
	return answer{status: status, media: mediaRegistration, body: appendRegistration(nil, g, "")}
}

func (s *site) listRegistrations(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	list, err := s.in(r).Registrations(r.Context(), g.page())
	return pageOf(r, platform.Registrations, mediaRegistrations, g, list, appendRegistration, err)
}

// registerDevice needs no Idempotency-Key, for a device is registered once; with one the
// second request is no conflict.
func (s *site) registerDevice(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	dry := q.bool("dryRun")
	if q.err != nil {
		return answer{}, q.err
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	if dry {
		return s.checkRegistration(r, body)
	}
	once, err := keyOf(r, platform.RegistrationsPath, body)
	if err != nil {
		return answer{}, err
	}
	b := s.in(r)
	d, err := parseNewDevice(b, body)
	if err != nil {
		return answer{}, api.RefuseFaults(err)
	}
	id, err := api.Register(r.Context(), b, d.Device, d.details, once, consentOf(r)...)
	if err != nil {
		return answer{}, err
	}
	g, err := b.Registration(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	a := registrationAnswer(http.StatusCreated, &g)
	a.location = baseOf(r) + platform.RegistrationAddress(id.String())
	return a, nil
}

func (s *site) getRegistration(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	g, err := s.in(r).Registration(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	a := registrationAnswer(http.StatusOK, &g)
	a.secretsVersion = strconv.FormatInt(g.Changed.UnixMilli(), 10) // the keys have no time of their own
	return a, nil
}

func (s *site) changeRegistration(w http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	body, err := readBody(w, r)
	if err == nil {
		err = s.checkKeys(r, id, body)
	}
	if err != nil {
		return answer{}, err
	}
	b := s.in(r)
	g, err := b.Registration(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	details, err := parseDeviceChange(r.Context(), b, &g, body)
	if err != nil {
		return answer{}, api.RefuseFaults(err)
	}
	hasNewKey := setsKey(g.Device, body, b.Rules())
	err = s.editAndWarn(w, r, id, func() (err error) {
		g, err = b.ChangeRegistration(r.Context(), id, body, consentOf(r)...)
		if err == nil && len(details) > 0 {
			_, err = b.UpdateObject(r.Context(), id, platform.ObjectChange{Fragments: details})
		}
		return err
	})
	if err != nil {
		return answer{}, err
	}
	a := registrationAnswer(http.StatusOK, &g)
	a.hasNewKey = hasNewKey
	return a, nil
}

func (s *site) removeRegistration(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	if _, err := s.in(r).Registration(r.Context(), id); err != nil {
		return answer{}, err
	}
	m, err := s.in(r).Object(r.Context(), id)
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return answer{}, err
	}
	return s.deleteOne(r, &platform.ManagedObject{ID: id, Created: m.Created}, api.Cascade{})
}

func (s *site) registrationSchema(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{status: http.StatusOK, media: mediaRegistrationSchema, body: provision.Schema(s.in(r).Rules())}, nil
}

func (s *site) registrationTemplate(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	kind := q.text("kind")
	if q.err != nil {
		return answer{}, q.err
	}
	text, known := provision.TemplateWithDetails(kind)
	if !known {
		return answer{}, api.Refuse(api.ErrBadRequest, "kind=%s is not valid: it must be nosec, psk, attributes or full.", kind)
	}
	return answer{status: http.StatusOK, form: "text/csv;charset=UTF-8", body: append([]byte(csvPrefix(r)), text...)}, nil
}
