package admin

import (
	"encoding/json"
	"math"
	"net/http"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// defaultDevicePageSize is the number of devices in a page if the request has no pageSize.
const defaultDevicePageSize = 50

// searchRoutes returns the API routes that find and count the devices that match a search filter.
func (s *site) searchRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "findDevices", method: "GET", path: platform.DevicesPath, serve: need(access.InventoryRead, s.findDevices), scope: filtered, selects: byQ,
			summary: "Find and sort devices with a search filter; by default, late devices come " +
				"first, followed by the others in order of their next check-in", query: "q pageSize cursor withGroups",
			parameters: []parameter{valuesParameter, withAttributesParameter, strictParameter, forActionParameter, withDigestParameter, includeUnknownParameter, looseParameter},
			answer:     foundDevicesSchema},
		{id: "countDevices", method: "GET", path: platform.DevicesPath + "/count", serve: need(access.InventoryRead, s.countDevices), scope: filtered, selects: byQ,
			summary: "Count devices by state, type, firmware, hardware, cell and group", query: "q", answer: deviceCountSchema},
	})
}

var (
	valuesParameter = parameter{name: "values", schema: tree{"type": "string"},
		description: "Up to 16 comma-separated resource paths, such as /3303/0/5700. The response includes each " +
			"device's last known values of these resources. Requires the permission data:read."}
	withAttributesParameter = parameter{name: "withAttributes", schema: tree{"type": "boolean"},
		description: "Includes the attributes of each device, such as its address."}
	strictParameter = parameter{name: "strict", schema: tree{"type": "boolean"},
		description: "Rejects a search filter that has an invalid term or names a group that does not exist, as a bulk " +
			"operation does, selects by current states, and warns about doubtful terms."}
	forActionParameter = parameter{name: "forAction", schema: tree{"type": "boolean"},
		description: "Works like strict, but rejects a doubtful filter with 409 unless the request confirms it. Use it if " +
			"you are going to change the devices that are found, or to export their keys."}
	withDigestParameter = parameter{name: "withDigest", schema: tree{"type": "boolean"},
		description: "Adds the field digest, which changes whenever the set of all matching devices does. The request fails " +
			"if that set cannot be determined. It cannot be combined with loose."}
	includeUnknownParameter = parameter{name: "includeUnknown", schema: tree{"type": "boolean"},
		description: includeUnknownNote + " To preview an action in a search without forAction, set it to false."}
	looseParameter = parameter{name: "loose", schema: tree{"type": "boolean"},
		description: "Looks for the terms without a key anywhere in the names, serial number and attributes of a device, " +
			"treats ß as ss, and returns the best matches first. It cannot be combined with strict."}
	foundDevicesSchema = schemaOf[api.Found]("FoundDevices", notes{
		"":              "A page of devices that match a search filter. Fields with unknown values are omitted.",
		"devices.since": "The time at which the device entered its current state. For a late device, this is when it should have checked in.",
		"devices.next":  "The estimated time of the device's next check-in.",
		"devices.usual": "The usual interval between the device's check-ins, in seconds.",
		"devices.hours": "The device's activity in each of the last 24 clock hours, oldest first. " +
			"1 means that the device sent a message in that hour.",
		"devices.waiting":    "The number of the device's unfinished operations.",
		"devices.refused":    "The reason why the device's last connection attempt failed, or why the certificate of its session is no longer valid.",
		"devices.battery":    "The battery level in percent, from 0 to 100.",
		"devices.signal":     "The signal strength in dBm. Omitted if the device reports 0, a value of 99 or more, or a value below -160.",
		"devices.alarms":     "The number of the device's uncleared alarms, by severity.",
		"devices.groups":     "The names of the groups that directly contain the device. Included only with withGroups or sort:group.",
		"devices.attributes": "The device's attributes, by name. Included only with withAttributes.",
		"devices.values": "The last known values, keyed by path, of the resources in the parameter values and in the sort: " +
			"term. String and opaque values are truncated after 256 bytes. A multiple-instance resource has up " +
			"to 16 instances instead of value, and is sorted by the lowest of them.",
		"warnings":        "The doubtful terms, such as an exclusion that matches no device. Included only with strict or forAction, on the first page.",
		"spared":          "The number of devices that an action leaves out, because they have not reported a fact that an exclusion tests.",
		"sparedEndpoints": "The endpoint names of the first 20 of those devices.",
		"resources":       "The names of the resources in devices.values.",
		"cursor": "The cursor for the next page. Omitted on the last page. A page with " +
			"fewer devices than requested is not necessarily the last.",
		"count.exact": "If false, more devices match than were counted. The fields counting and missing give the reason.",
		"asOf":        "The time at which the states and counts were determined, at most two minutes ago. Device names are always current.",
		"unknown":     "The terms of the search filter that could not be evaluated as they were meant, each with the reason.",
		"counting":    "The number of shards whose devices are still being loaded. Try again shortly for a complete result.",
		"missing":     "Shards for which no node responded.",
	}).enum("devices.state", "awake alwaysOn asleep late lost neverSeen suspended signedOff notResponding")
	deviceCountSchema = schemaOf[api.Census]("DeviceCount", notes{
		"by": "The number of devices for each search filter keyword and each of its values. " +
			"worstAlarm counts the devices with open alarms by their highest severity.",
		"others":   "For each keyword, the number of devices whose value is not listed in the field by.",
		"asOf":     "The time at which the states and counts were determined.",
		"unknown":  "The terms of the search filter that could not be evaluated as they were meant, each with the reason.",
		"counting": "The number of shards whose devices are still being loaded. Try again shortly for a complete result.",
		"missing":  "Shards for which no node responded.",
	})
)

// findDevices responds with a page of the devices that match a search filter. It rejects a page that is
// larger than maxPageBytes.
func (s *site) findDevices(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	parsed := q.permittedSearch(r)
	isForAction := q.bool("forAction")
	isStrict := q.bool("strict") || isForAction
	if isStrict && q.err == nil {
		parsed, q.err = groups.ParseSelection("Correct the filter first: ", q.text("q"))
		parsed.Current = true
	}
	if isForAction || q.text("includeUnknown") != "" {
		parsed = parsed.ForAction(q.bool("includeUnknown"))
	}
	parsed.WithValues = q.resources("values")
	parsed.WithGroups = q.bool("withGroups")
	parsed.WithAttributes = q.bool("withAttributes")
	parsed.Loose = q.bool("loose")
	if parsed.Loose && isStrict {
		q.fault("the query parameters \"loose\" and \"strict\" cannot be combined")
	}
	withDigest := q.bool("withDigest")
	if parsed.Loose && withDigest {
		q.fault("the query parameters \"loose\" and \"withDigest\" cannot be combined")
	}
	size := q.integer("pageSize", defaultDevicePageSize, 1, math.MaxInt64)
	page := api.Page{Size: int(min(size, platform.MaxPageSize)), Cursor: q.text("cursor")}
	if len(page.Cursor) > api.MaxSearchCursor {
		q.fault("the query parameter \"cursor\" is not a valid paging cursor for this list: omit it to start at the first page")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	if readsValues := len(parsed.WithValues) > 0 || parsed.Order.Ascending() == search.ByValue; readsValues && !callerOf(r).Permissions.Has(access.DataRead) {
		return answer{}, api.Refuse(api.ErrForbidden, "Showing or sorting by the resource values of devices requires the permission %s.", access.DataRead)
	}
	var digest string
	if withDigest {
		selected := s.findSelected(r, parsed)
		if selected.Err != nil {
			return answer{}, selected.Err
		}
		digest = selected.Devices.String()
	}
	found, err := s.in(r).Find(r.Context(), parsed, page)
	found.Digest = digest
	switch {
	case err != nil || page.Cursor != "":
	case isForAction:
		found.Warnings, err = s.confirmSelection(r, q.text("q"), q.bool("includeUnknown"))
	case isStrict && found.None():
		found.Warnings = s.reviewSelection(r, q.text("q")).Warnings
	}
	found.Warnings = append(found.Warnings, warnOfSpared(&found)...)
	a, err := jsonAnswer(mediaFound, found, err)
	if n := len(found.Devices); n > 1 && len(a.body) > maxPageBytes {
		largest := 0
		for i := range found.Devices {
			one, _ := json.Marshal(&found.Devices[i]) // encoding succeeded above
			largest = max(largest, len(one))
		}
		return answer{}, refusePage(maxPageBytes, n-1, largest)
	}
	return a, err
}

func (s *site) countDevices(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	search := q.permittedSearch(r)
	if q.err != nil {
		return answer{}, q.err
	}
	census, err := s.in(r).Census(r.Context(), search)
	return jsonAnswer(mediaCensus, census, err)
}

// checkFilterPermission requires the DataRead permission for a device search that filters on last known
// resource values. Otherwise, a caller could deduce those values from which devices match.
func checkFilterPermission(r *http.Request, filters ...string) error {
	for _, text := range filters {
		s, _ := search.Parse(text) // the code that uses the filter rejects an invalid one
		if s.Needs().Has(search.LastValue) && !callerOf(r).Permissions.Has(access.DataRead) {
			return api.Refuse(api.ErrForbidden, "Searching for devices by their resource values requires the permission %s.", access.DataRead)
		}
	}
	return nil
}

// permittedSearch parses the search filter in the query parameter q, and records an error if the filter
// tests values that the caller may not read.
func (p *parameters) permittedSearch(r *http.Request) search.Search {
	if p.err == nil {
		p.err = checkFilterPermission(r, p.text("q"))
	}
	return p.search()
}

// search parses the search filter in the query parameter q. It does not check permissions, so it is
// meant for routes that already require data:read.
func (p *parameters) search() search.Search {
	s, err := search.Parse(p.text("q"))
	if p.err == nil {
		p.err = err
	}
	return s
}

// resources parses the named query parameter as a list of LwM2M resource paths, dropping duplicates. It
// records an error for an invalid path, or for more than api.MaxFoundValues paths.
func (p *parameters) resources(name string) (paths []lwm2m.Path) {
	for _, text := range p.list(name) {
		path, ok := search.ParseResource(text)
		switch {
		case !ok:
			p.unprocessable("%s: %.80q is not a valid resource path, such as /3303/0/5700.", platform.Field(name), text)
		case slices.Contains(paths, path):
		case len(paths) == api.MaxFoundValues:
			p.unprocessable("%s: a device list can show at most %d resources.", platform.Field(name), api.MaxFoundValues)
		default:
			paths = append(paths, path)
		}
	}
	return paths
}
