package admin

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

// selecting says how a route applies the query parameters device, group and filter. Zero means that it lacks them.
type selecting uint8

const (
	// byQ is for a handler that reads a search filter from the parameter q. The selection is added to that filter.
	byQ selecting = iota + 1
	// bySet is for a handler that calls site.readSet itself. The route also gets q as a synonym of filter.
	bySet
)

var (
	groupParameter = parameter{name: "group", schema: tree{"type": "string"}, filter: true,
		description: "The name, path or ID of a device group. Selects its devices, including those in subgroups."}
	selectionParameters = []parameter{
		{name: "device", schema: tree{"type": "array", "items": tree{"type": "string"}}, filter: true,
			description: "The exact endpoint name or the ID of a device. Repeat the parameter to select several devices."},
		groupParameter,
		{name: "filter", schema: tree{"type": "string"}, filter: true,
			description: "A search filter, which must not have an invalid term. It requires the permission inventory:read. " +
				"A device must meet all of the parameters device, group and filter that are given."},
	}
	// setParameters are the further parameters of a route that selects bySet.
	setParameters = []parameter{
		{name: "q", schema: tree{"type": "string"}, filter: true, description: "The same as filter."},
		{name: "includeUnknown", schema: tree{"type": "boolean"}, filter: true,
			description: "Selects the devices that have not reported a fact, such as their model, which an exclusion in the filter tests. " +
				"The default is true, unless the request changes something or exports keys."},
	}
)

// addSelection declares the parameters of a route that selects devices.
func (s *site) addSelection(m *route) {
	m.parameters = slices.Concat(m.parameters, selectionParameters)
	if m.selects == bySet {
		m.parameters = append(m.parameters, setParameters...)
		return
	}
	inner := m.serve
	if inner.raw == nil {
		m.serve.do = func(w http.ResponseWriter, r *http.Request) (answer, error) {
			r, err := s.withSelectionInQ(r)
			if err != nil {
				return answer{}, err
			}
			return inner.do(w, r)
		}
		return
	}
	m.serve.raw = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r, err := s.withSelectionInQ(r)
		if err != nil {
			s.refuse(w, r, m.area, err)
			return
		}
		inner.raw.ServeHTTP(w, r)
	})
}

// withSelectionInQ returns a request whose parameter q includes the selection.
func (s *site) withSelectionInQ(r *http.Request) (*http.Request, error) {
	q := parseQuery(r.URL.RawQuery)
	selection := s.readSelection(r, q, "filter")
	if q.err != nil || !selection.isSet() {
		return r, q.err
	}
	q.values.Set("q", strings.TrimSpace(selection.text()+" "+q.text("q")))
	r = r.Clone(r.Context())
	r.URL.RawQuery = q.values.Encode()
	return r, q.err
}

// deviceSelection is what the parameters device, group and filter select together. Its devices and groups exist.
type deviceSelection struct {
	devices   []ids.Object
	endpoints []string // of devices
	group     ids.Object
	filter    string

	includeUnknown *bool // nil if the request leaves it to the default
	isLoose        bool  // see search.Search.Loose
}

func (d deviceSelection) isSet() bool { return d.devices != nil || d.group != 0 || d.filter != "" }

func (d deviceSelection) isOnlyGroup() bool {
	return d.devices == nil && d.group != 0 && d.filter == ""
}

// includesUnknown reports whether an action is to include the devices for which the filter has no certain result.
func (d deviceSelection) includesUnknown() bool { return d.includeUnknown != nil && *d.includeUnknown }

func (d deviceSelection) text() string { return api.JoinSelection(d.endpoints, d.group, d.filter) }

// readSelection reads the parameters device and group, and the named parameters that hold search filters. It records any
// error in q.
func (s *site) readSelection(r *http.Request, q *parameters, filterNames ...string) deviceSelection {
	return s.readSelectionUpTo(r, q, search.MaxValues, filterNames...)
}

// readSelectionUpTo is readSelection with another limit for the number of named devices.
func (s *site) readSelectionUpTo(r *http.Request, q *parameters, most int, filterNames ...string) (d deviceSelection) {
	names := q.repeated("device")
	if len(names) > most {
		q.unprocessable("The parameter device must not be given more than %d times. Use a group instead.", most)
	}
	for _, name := range names {
		if q.err == nil {
			q.err = d.addDevice(r, s.in(r), name)
		}
	}
	d.group = s.readGroup(r, q)
	for _, name := range filterNames {
		filter := strings.TrimSpace(q.text(name))
		if filter != "" && q.err == nil {
			q.err = s.checkFilter(r, filter)
			d.filter = strings.TrimSpace(d.filter + " " + filter)
		}
	}
	return d
}

// readSet is readSelection for a route that selects bySet, and reads setParameters too.
func (s *site) readSet(r *http.Request, q *parameters) deviceSelection {
	return s.readSetUpTo(r, q, search.MaxValues)
}

// readSetUpTo is readSet with another limit for the number of named devices.
func (s *site) readSetUpTo(r *http.Request, q *parameters, most int) deviceSelection {
	d := s.readSelectionUpTo(r, q, most, "filter", "q")
	if q.text("includeUnknown") != "" {
		d.includeUnknown = new(q.bool("includeUnknown"))
	}
	return d
}

// addDevice adds the device that has the text as its endpoint name, or else as its ID.
func (d *deviceSelection) addDevice(r *http.Request, inventory api.Backend, text string) error {
	named, err := inventory.ExternalID(r.Context(), platform.Serial, text)
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	numbered, _ := ids.ParseObject(text)
	for _, id := range []ids.Object{named.Object, numbered} {
		if id == 0 {
			continue
		}
		m, err := inventory.Object(r.Context(), id)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
		endpoint, _ := m.Fragments.Text("lwm2mEndpoint")
		if endpoint != "" && (endpoint == text || id == numbered) {
			d.devices = append(d.devices, id)
			d.endpoints = append(d.endpoints, endpoint)
			return nil
		}
	}
	return api.Refuse(api.ErrNotFound, "No device has the endpoint name or ID %.100q.", text)
}

// readGroup returns the group that the parameter group names, or 0 if it is absent. It records any error in q.
func (s *site) readGroup(r *http.Request, q *parameters) (group ids.Object) {
	text := strings.TrimSpace(q.text("group"))
	if text == "" || q.err != nil {
		return 0
	}
	source, tree, err := s.loadGroups(r)
	if err == nil {
		group, err = tree.Find(text)
	}
	if source != nil && errors.Is(err, api.ErrNotFound) {
		err = cmp.Or(source.RejectDynamicGroups(r.Context(), search.Value{Text: text}), err)
	}
	q.err = err
	return group
}

// loadGroups returns the groups that the caller may see.
func (s *site) loadGroups(r *http.Request) (groups.TableSource, groups.Tree, error) {
	source, err := s.deviceGroups(r)
	if err != nil {
		return nil, nil, err
	}
	tree, err := source.GroupTree(r.Context())
	return source, tree, err
}

// checkFilter returns an error if the caller may not use a search filter, or if one of its terms cannot be evaluated.
func (s *site) checkFilter(r *http.Request, filter string) error {
	if !callerOf(r).Permissions.Has(access.InventoryRead) {
		return api.Refuse(api.ErrForbidden, "Selecting devices with a search filter requires the permission %s.", access.InventoryRead)
	}
	err := checkFilterPermission(r, filter)
	if err != nil {
		return err
	}
	parsed, err := groups.ParseSelection("Correct the filter first: ", filter)
	switch {
	case err != nil:
		return err
	case len(parsed.Words) == 0:
		return api.Refuse(api.ErrUnprocessable, "The filter must contain a condition. The filter * selects all devices.")
	case !parsed.Needs().Has(search.Group):
		return nil
	}
	source, tree, err := s.loadGroups(r)
	if err != nil {
		return err
	}
	err = source.RejectDynamicGroups(r.Context(), tree.Unmatched(&parsed)...)
	return cmp.Or(err, tree.Check(&parsed))
}

// selectedDevices returns the devices that a request selects, or nil if it has no selection. It records any error in q.
func (s *site) selectedDevices(r *http.Request, q *parameters) *api.DeviceSet {
	return s.devicesOf(r, q, s.readSet(r, q), false)
}

// devicesOf is selectedDevices for a selection that has been read. If isAction is set, the request changes the devices
// or exports their keys, and must confirm a doubtful filter.
func (s *site) devicesOf(r *http.Request, q *parameters, d deviceSelection, isAction bool) (set *api.DeviceSet) {
	if !d.isSet() || q.err != nil {
		return nil
	}
	if d.group == 0 && d.filter == "" {
		return api.NewDeviceSet(d.devices)
	}
	var parsed search.Search
	parsed, q.err = groups.ParseSelection("Correct the filter first: ", d.text())
	parsed.Current = q.values.Get("cursor") == ""
	if d.includeUnknown != nil {
		parsed = parsed.ForAction(*d.includeUnknown)
	} else if isAction {
		parsed = parsed.ForAction(false)
	}
	parsed.Loose = d.isLoose
	reviewed := d.text()
	if d.isLoose { // the review would look for the plain terms only in the names
		_, others := searchindex.SplitLoose(parsed)
		reviewed = others.String()
	}
	if !isAction {
		parsed.Mode = search.Watch
	} else if d.filter != "" && reviewed != "" && q.err == nil {
		_, q.err = s.confirmSelection(r, reviewed, d.includesUnknown())
	}
	var source groups.TableSource
	if q.err == nil {
		source, q.err = s.deviceGroups(r)
	}
	if q.err == nil {
		set, q.err = source.SelectDevices(r.Context(), parsed)
	}
	return set
}
