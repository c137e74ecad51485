package admin

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// compareRoutes returns the API routes that compare devices and manage profiles. The profile store
// writes the audit entries.
func (s *site) compareRoutes() []route {
	if s.Profiles == nil {
		return nil
	}
	return inArea("lwm2m", []route{
		{id: "compareDevice", method: "GET", path: platform.DevicesPath + "/{id}/compare", serve: need(access.InventoryRead|access.DataRead, s.compareDevice), scope: denied,
			summary: "Compare the settings of a device with those of another device or a profile", query: "with withReadOnly", answer: comparisonSchema},
		{id: "listProfiles", method: "GET", path: api.ProfilesPath, serve: need(access.DataRead, withInput(pagingOf, s.listProfiles)), scope: denied,
			summary: "List the profiles, without their values", query: pagingParams, answer: pageSchema("profiles", profileSchema)},
		{id: "saveProfile", method: "POST", path: api.ProfilesPath, serve: need(access.InventoryWrite|access.DataRead, s.saveProfile), scope: denied,
			summary: "Save a device's settings, or the specified values, as a profile", body: shared("NewProfile"),
			example: `{"name":"Meter B","values":[{"path":"/1/0/1","type":"Integer","value":86400}]}`, status: http.StatusCreated, answer: profileSchema},
		{id: "getProfile", method: "GET", path: api.ProfilesPath + "/{profile}", serve: need(access.DataRead, s.getProfile), scope: denied,
			summary: "Show a profile", answer: profileSchema},
		{id: "deleteProfile", method: "DELETE", path: api.ProfilesPath + "/{profile}", serve: need(access.InventoryWrite, s.removeProfile), scope: denied,
			summary: "Remove a profile"},
	})
}

var (
	comparisonSchema = schemaOf[profile.Result]("Comparison", notes{
		"with.deviceId": "The ID of the reference device. Omitted if the reference is a profile.",
		"with.refresh":  "The commands that read the compared values from the reference device again.",
		"refresh":       "The commands that read the compared values from the device again.",
	}).member("instances", comparedInstanceSchema)
	profileSchema = schemaOf[profile.Profile]("Profile", notes{"source": "The name of the device from which the profile was saved."}).
			member("values", shared("ProfileValue"))
	comparedPropertySchema = schemaOf[profile.Property]("ComparedProperty", notes{
		"state": "The result of the comparison. unknown: the device has not reported the value, or the value is outdated. missing: " +
			"the device does not have the instance. noReference: the reference's value is unknown or missing.",
		"value":   "The device's value. For a multiple-instance resource, this is an object keyed by instance ID.",
		"command": "The text of an operation that writes the reference value and reads it back.",
	}).enum("state", "same different unknown missing noReference")
	comparedInstanceSchema = schemaOf[profile.Instance]("ComparedInstance", nil).member("properties", comparedPropertySchema)
)

// compareDevice compares the last known values of a device with those of another device or of a
// profile. It sends no requests to devices.
func (s *site) compareDevice(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	q.only("with", "withReadOnly")
	with := q.text("with")
	readOnly := q.bool("withReadOnly")
	if q.err == nil && with == "" {
		q.fault("the query parameter \"with\" is required: specify the endpoint name or ID of the device to compare with, or profile:NAME")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	device, _, err := s.deviceSide(r, r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	reference, named, err := s.referenceSide(r, with)
	if err != nil {
		return answer{}, err
	}
	result := profile.Devices(device, reference, readOnly)
	result.With.Name = named.Name
	result.With.Device = named.Device
	return jsonAnswer("", result, nil)
}

// referenceSide loads the reference of a comparison: the device or profile named by the query parameter
// "with".
func (s *site) referenceSide(r *http.Request, with string) (profile.Side, profile.Reference, error) {
	name, isProfile := strings.CutPrefix(with, profile.ProfilePrefix)
	if !isProfile {
		return s.deviceSide(r, with)
	}
	p, err := s.readableProfile(r, name)
	return p.Side(), profile.Reference{Name: name}, err
}

// deviceSide loads the LwM2M objects and all last known values of a device for a comparison. The
// parameter name is an endpoint name or an ID.
func (s *site) deviceSide(r *http.Request, name string) (side profile.Side, named profile.Reference, err error) {
	id, err := s.deviceCalled(r, name)
	if err != nil {
		return side, named, err
	}
	b := s.in(r)
	m, err := b.Object(r.Context(), id)
	if err != nil {
		return side, named, err
	}
	found, err := b.DeviceObjects(r.Context(), id)
	if err != nil {
		return side, named, err
	}
	side.Objects = found.Objects
	named = profile.Reference{Name: m.Name, Device: id.String()}
	for p := (api.Page{Size: platform.MaxPageSize}); len(side.Values) < profile.MaxValues; {
		list, err := b.Values(r.Context(), id, lwm2m.Path{}, p)
		side.Values = append(side.Values, list.Items...)
		p.Cursor = list.Cursor
		if err != nil || p.Cursor == "" {
			return side, named, err
		}
	}
	return side, named, api.Refuse(api.ErrUnprocessable, "The device %q cannot be compared because it has more than %d values.", m.Name, profile.MaxValues)
}

func (s *site) listProfiles(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	read := func(after string, limit int) ([]profile.Profile, error) {
		return s.Profiles.List(callerOf(r), after, limit)
	}
	list, err := cut(g.page(), read, func(p *profile.Profile) string { return p.Name })
	item := func(dst []byte, p *profile.Profile, base string) []byte {
		return appendJSON(dst, &profile.Profile{Name: p.Name, Source: p.Source, Time: p.Time}, base)
	}
	return pageOf(r, "profiles", "", g, list, item, err)
}

func (s *site) getProfile(_ http.ResponseWriter, r *http.Request) (answer, error) {
	p, err := s.readableProfile(r, r.PathValue("profile"))
	return jsonAnswer("", p, err)
}

// readProfile parses and validates the body of a request to save a profile. If the body names a device,
// the profile is filled with that device's known settings.
func (s *site) readProfile(w http.ResponseWriter, r *http.Request) (n api.NewProfile, err error) {
	body, err := readBody(w, r)
	if err != nil {
		return n, err
	}
	if _, err := platform.ParseFragments(body); err != nil {
		return n, err
	}
	if err := decodeStrictJSON(body, &n); err != nil {
		return n, err
	}
	err = checkValueFields(body)
	if err != nil {
		return n, err
	}
	if (n.Device == "") == (n.Values == nil) {
		return n, api.Refuse(api.ErrUnprocessable, "To save a profile, specify either the field \"device\" (to copy a device's settings) or the field \"values\", but not both.")
	}
	if n.Device != "" {
		side, named, err := s.deviceSide(r, n.Device)
		if err != nil {
			return n, err
		}
		n.Source, n.Values = named.Name, side.Settings()
		if n.Values == nil {
			return n, api.Refuse(api.ErrUnprocessable, "No settings of the device %q are known yet. Read its values from the device first.", named.Name)
		}
	}
	n.Name = strings.TrimSpace(n.Name)
	n.Time = time.Now().UTC().Truncate(time.Millisecond)
	if err := n.Check(); err != nil {
		return n, api.Refuse(api.ErrUnprocessable, "The profile was not saved: %v.", err)
	}
	return n, s.checkProfile(r, &n.Profile)
}

func (s *site) saveProfile(w http.ResponseWriter, r *http.Request) (answer, error) {
	n, err := s.readProfile(w, r)
	if err != nil {
		return answer{}, err
	}
	save := s.Profiles.Create
	if n.Replace {
		save = s.Profiles.Put
	}
	if err := save(r.Context(), callerOf(r), n.Profile); err != nil {
		return answer{}, err
	}
	body, err := json.Marshal(n.Profile)
	return answer{status: http.StatusCreated, location: baseOf(r) + api.ProfilesPath + "/" + url.PathEscape(n.Name), body: body}, err
}

func (s *site) removeProfile(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, s.Profiles.Remove(r.Context(), callerOf(r), r.PathValue("profile"))
}

// checkValueFields rejects unknown fields in the values of a profile. A client may copy a value from a device's last known
// values, with all its fields.
func checkValueFields(body []byte) error {
	var n struct{ Values []json.RawMessage }
	_ = json.Unmarshal(body, &n) // the caller has checked the JSON
	for _, value := range n.Values {
		err := decodeStrictJSON(value, new(platform.LastValueJSON))
		if err != nil {
			return err
		}
	}
	return nil
}
