package admin

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// ignoredHeader names the parameters of a request that had no effect.
const ignoredHeader = "X-Ignored-Parameters"

// maxIgnoredName bounds each name in that header, in bytes.
const maxIgnoredName = 64

// Names of query parameters that go together. openapi.json describes each.
const (
	pagingParams      = "currentPage pageSize cursor withTotalPages withTotalElements "
	selectionParams   = "query q type owner fragmentType text ids onlyRoots childAssetId childDeviceId childAdditionId "
	viewParams        = "withParents withGroups withChildren withChildrenCount skipChildrenNames "
	operationParams   = "deviceId agentId fragmentType dateFrom dateTo revert "
	alarmParams       = reportParams + "severity resolved "
	eventParams       = reportParams + "fragmentType fragmentValue "
	measurementParams = "source type valueFragmentType valueFragmentSeries fragmentType dateFrom dateTo revert "
	reportParams      = "source type dateFrom dateTo createdFrom createdTo lastUpdatedFrom lastUpdatedTo revert withSourceAssets withSourceDevices "
)

// statusParameter is the filter by status, whose values differ between routes.
func statusParameter(values string) []parameter {
	return []parameter{{name: "status", filter: true, description: "One or more, between commas or each as a parameter.",
		schema: tree{"type": "array", "items": tree{"type": "string", "enum": strings.Fields(values)}}}}
}

var (
	alarmStatus     = statusParameter("ACTIVE ACKNOWLEDGED CLEARED")
	operationStatus = statusParameter("PENDING EXECUTING SUCCESSFUL FAILED")
)

// sharedFilters are the filters among the parameters of openapi.json.
const sharedFilters = selectionParams + alarmParams + eventParams + measurementParams + `
	deviceId agentId bulkOperationId series path objectId deviceType version endpointId lwm2mPskId
	username groups onlyDevices company domain parent user application activity contains dryRun timeZone`

// filterNames are the parameters that narrow what some route reads or changes. A request would
// reach more than was meant if one of them were ignored.
type filterNames []string

// listFilters take several values, with commas between them.
var listFilters = []string{"type", "status", "severity", "ids"}

// has reports whether a parameter is a filter, however a client spells it.
func (f filterNames) has(name string) bool {
	name = strings.ToLower(strings.TrimSuffix(strings.TrimSpace(name), "[]"))
	return name != "revert" && slices.ContainsFunc(f, func(filter string) bool { return strings.EqualFold(filter, name) })
}

// check compares the query of a request with the parameters that its route declares. It refuses
// what would widen the request, and names in ignoredHeader all else that has no effect.
func (f filterNames) check(m *route, w http.ResponseWriter, r *http.Request) error {
	if r.URL.RawQuery == "" {
		return nil
	}
	q, declared := parseQuery(r.URL.RawQuery), m.parameterNames()
	reads := m.method == http.MethodGet
	choosesTargets := func(name string) bool { return f.has(name) && name != "dryRun" && name != "version" }
	changesMany := !reads && slices.ContainsFunc(declared, choosesTargets)
	readsList := reads && !strings.HasSuffix(r.Pattern, "}")
	selects := changesMany || m.method == http.MethodDelete || readsList
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(q.values)) {
		values, known := q.values[name], slices.Contains(declared, name)
		isFilter := f.has(name)
		emptyFilter := reads && isFilter && allBlank(values) // a read may ignore it
		misspelled := declaredSpelling(name, declared) != ""
		wantsDryRun := !reads && strings.EqualFold(name, "dryRun")
		switch {
		case known && !reads && isFilter && hasBlank(name, values):
			q.fault("the parameter %s has an empty value: the request would touch more than was meant", name)
		case known && !emptyFilter && !q.overridden(r.Pattern, name, reads):
			// The handler applies it.
		case !known && changesMany:
			q.fault("the parameter %.64s is not known here: the request would touch more than was meant", name)
		case !known && isFilter && !emptyFilter && (selects || misspelled || wantsDryRun):
			q.fault("the parameter %.64s is not supported here%s", name, f.suggest(name, declared))
		default:
			ignored = append(ignored, url.QueryEscape(name[:min(len(name), maxIgnoredName)]))
		}
	}
	if q.err == nil && len(ignored) > 0 {
		w.Header().Set(ignoredHeader, strings.Join(ignored, ", "))
	}
	return q.err
}

// allBlank reports that the values have nothing but blanks and commas.
func allBlank(values []string) bool {
	return strings.TrimSpace(strings.ReplaceAll(strings.Join(values, ""), ",", "")) == ""
}

// hasBlank reports that a value of a parameter is blank, or an item of its list.
func hasBlank(name string, values []string) bool {
	if slices.Contains(listFilters, name) {
		values = strings.Split(strings.Join(values, ","), ",")
	}
	return slices.ContainsFunc(values, func(value string) bool { return strings.TrimSpace(value) == "" })
}

// overridden reports whether another parameter of the request leaves this one without effect, as on
// the platform.
func (p *parameters) overridden(pattern, name string, reads bool) bool {
	given := func(name string) bool { return p.values.Get(name) != "" }
	switch name {
	case "status":
		return reads && given("resolved")
	case "aggregationType":
		return given("aggregationInterval")
	case "revert":
		byTime := pattern == platform.MeasurementsPath || pattern == platform.EventsPath || pattern == platform.AlarmsPath
		return byTime && !given("dateFrom") && !given("dateTo")
	}
	return false
}

// declaredSpelling returns the declared parameter that differs from name only in letter case, or
// "".
func declaredSpelling(name string, declared []string) string {
	if at := slices.IndexFunc(declared, func(other string) bool { return strings.EqualFold(other, name) }); at >= 0 {
		return declared[at]
	}
	return ""
}

// suggest ends the refusal of a filter with its right spelling, or with the filters
// that the route has.
func (f filterNames) suggest(name string, declared []string) string {
	if right := declaredSpelling(name, declared); right != "" {
		return ": write " + right
	}
	if own := slices.DeleteFunc(declared, func(other string) bool { return !f.has(other) }); len(own) > 0 {
		return ": the filters are " + strings.Join(own, ", ")
	}
	return ""
}
