package admin

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// ignoredHeader is the name of the response header that lists the request's query parameters that had
// no effect.
const ignoredHeader = "X-Ignored-Parameters"

// maxIgnoredName is the maximum length, in bytes, of each parameter name listed in ignoredHeader.
const maxIgnoredName = 64

// Space-separated groups of query parameter names that routes declare together. Each parameter is
// described in openapi.json.
const (
	pagingParams      = "currentPage pageSize cursor withTotalPages withTotalElements "
	selectionParams   = "query q caseSensitive type owner fragmentType text ids onlyRoots childAssetId childDeviceId childAdditionId "
	viewParams        = "withParents withGroups withChildren withChildrenCount skipChildrenNames "
	operationParams   = "deviceId agentId fragmentType dateFrom dateTo revert "
	alarmParams       = reportParams + "severity resolved "
	eventParams       = reportParams + "fragmentType fragmentValue "
	measurementParams = "source type valueFragmentType valueFragmentSeries fragmentType dateFrom dateTo revert "
	reportParams      = "source type dateFrom dateTo createdFrom createdTo lastUpdatedFrom lastUpdatedTo revert withSourceAssets withSourceDevices "
)

// statusParameter declares the query parameter "status" with the given space-separated values, which
// differ between routes.
func statusParameter(values string) []parameter {
	return []parameter{{name: "status", filter: true, description: "One or more statuses. Separate them with commas, or repeat the parameter.",
		schema: tree{"type": "array", "items": tree{"type": "string", "enum": strings.Fields(values)}}}}
}

var (
	alarmStatus     = statusParameter("ACTIVE ACKNOWLEDGED CLEARED")
	operationStatus = statusParameter("PENDING EXECUTING SUCCESSFUL FAILED")
)

// sharedFilters lists the query parameters in openapi.json that are filters, separated by white space.
const sharedFilters = selectionParams + alarmParams + eventParams + measurementParams + `
	deviceId agentId bulkOperationId series path objectId deviceType version endpointId lwm2mPskId
	username groups onlyDevices company domain parent user application activity contains dryRun timeZone`

// filterNames lists the query parameters that act as a filter on at least one API route. A route that does
// not support such a parameter must not silently ignore it, because the request would read or change more
// data than intended.
type filterNames []string

// listFilters names the filter parameters that accept a comma-separated list of values.
var listFilters = []string{"type", "status", "severity", "ids"}

// has reports whether the named query parameter is a filter. It ignores case, surrounding spaces and a
// trailing "[]".
func (f filterNames) has(name string) bool {
	name = strings.ToLower(strings.TrimSuffix(strings.TrimSpace(name), "[]"))
	return name != "revert" && slices.ContainsFunc(f, func(filter string) bool { return strings.EqualFold(filter, name) })
}

// check looks for query parameters that the route m would ignore. It returns an error if ignoring one would
// make the request affect more data than intended, as with an unsupported filter on a DELETE. Harmless
// ignored parameters are listed in the response header X-Ignored-Parameters.
func (f filterNames) check(m *route, w http.ResponseWriter, r *http.Request) error {
	if r.URL.RawQuery == "" && (m.method == http.MethodGet || m.body != nil) {
		return nil
	}
	q := parseQuery(r.URL.RawQuery)
	declared := m.parameterNames()
	reads := m.method == http.MethodGet
	choosesTargets := func(name string) bool { return f.has(name) && name != "dryRun" && name != "version" }
	changesMany := !reads && (slices.ContainsFunc(declared, choosesTargets) || slices.Contains(actsOnMany, m.id))
	if changesMany && m.body == nil && m.form == nil && hasContent(r) {
		q.fault("this request must not have a body: it was rejected because ignoring the body could affect more data than intended")
	}
	readsList := reads && !strings.HasSuffix(r.Pattern, "}")
	selects := changesMany || m.method == http.MethodDelete || readsList
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(q.values)) {
		values := q.values[name]
		known := slices.Contains(declared, name)
		isFilter := f.has(name)
		emptyFilter := reads && isFilter && allBlank(values) // a read may ignore an empty filter
		misspelled := declaredSpelling(name, declared) != ""
		wantsDryRun := !reads && strings.EqualFold(name, "dryRun")
		switch {
		case known && !reads && isFilter && hasBlank(name, values):
			q.fault("the query parameter %s must not be empty, because the request could then affect more data than intended", name)
		case known && !emptyFilter && !q.overridden(name, reads):
			// The handler applies this parameter.
		case !known && changesMany:
			q.fault("unknown query parameter %.64s: the request was rejected because "+
				"ignoring the parameter could affect more data than intended", name)
		case !known && isFilter && !emptyFilter && (selects || misspelled || wantsDryRun):
			q.fault("this request does not support the query parameter %.64s%s", name, f.suggest(name, declared))
		default:
			ignored = append(ignored, url.QueryEscape(name[:min(len(name), maxIgnoredName)]))
		}
	}
	if q.err == nil && len(ignored) > 0 {
		w.Header().Set(ignoredHeader, strings.Join(ignored, ", "))
	}
	return q.err
}

// allBlank reports whether the values contain nothing but white space and commas.
func allBlank(values []string) bool {
	return strings.TrimSpace(strings.ReplaceAll(strings.Join(values, ""), ",", "")) == ""
}

// hasBlank reports whether any value of the named query parameter is blank. For a parameter that takes
// a comma-separated list, it checks each item of the list.
func hasBlank(name string, values []string) bool {
	if slices.Contains(listFilters, name) {
		values = strings.Split(strings.Join(values, ","), ",")
	}
	return slices.ContainsFunc(values, func(value string) bool { return strings.TrimSpace(value) == "" })
}

// overridden reports whether the named query parameter has no effect because of the request's other
// parameters, following Cumulocity's rules. For example, a GET request ignores "status" if "resolved" is
// given.
func (p *parameters) overridden(name string, reads bool) bool {
	given := func(name string) bool { return p.values.Get(name) != "" }
	switch name {
	case "status":
		return reads && given("resolved")
	case "aggregationType":
		return given("aggregationInterval")
	}
	return false
}

// declaredSpelling returns the parameter in declared that equals name when case is ignored, or "" if
// there is none.
func declaredSpelling(name string, declared []string) string {
	if at := slices.IndexFunc(declared, func(other string) bool { return strings.EqualFold(other, name) }); at >= 0 {
		return declared[at]
	}
	return ""
}

// suggest returns a hint to append to the error about an unsupported filter: the correct spelling, or
// else the filters that the route supports. It returns "" if the route has no filters.
func (f filterNames) suggest(name string, declared []string) string {
	if right := declaredSpelling(name, declared); right != "" {
		return ": the correct spelling is " + right
	}
	if own := slices.DeleteFunc(declared, func(other string) bool { return !f.has(other) }); len(own) > 0 {
		return ": the supported filters are " + strings.Join(own, ", ")
	}
	return ""
}
