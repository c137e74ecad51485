package admin

import (
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// maxResourceName is the maximum length, in bytes, of the search text in the query parameter
// resourceName.
const maxResourceName = 256

// ResourceRoutes returns the API route that lists the LwM2M resources that can be shown as columns of a
// device list. Its argument looks up the ResourceFinder of a tenant.
func ResourceRoutes(of func(tenant string) api.ResourceFinder) RouteSet {
	find := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		search := q.search()
		name := q.text("resourceName")
		if len(name) > maxResourceName {
			q.unprocessable("The parameter resourceName must not be longer than %d bytes.", maxResourceName)
		}
		if q.err != nil {
			return answer{}, q.err
		}
		finder, err := narrowed(r, of)
		if err != nil {
			return answer{}, err
		}
		found, err := finder.Resources(r.Context(), search, name)
		return jsonAnswer("", found, err)
	}
	return RouteSet{func(*site) []route {
		return inArea("lwm2m", []route{
			{id: "findResources", method: "GET", path: api.ResourcesPath, serve: need(access.InventoryRead|access.DataRead, find), scope: filtered, selects: byQ,
				summary: "List the resources whose last known values can be shown and sorted in a device list", query: "q",
				parameters: []parameter{resourceNameParameter}, answer: resourcesSchema},
		})
	}}
}

var (
	resourceNameParameter = parameter{name: "resourceName", schema: tree{"type": "string", "maxLength": maxResourceName},
		description: "Words that must occur in the resource's name, its object's name or its path. " +
			"With this parameter, resources without a value are also listed."}

	resourcesSchema = schemaOf[api.Resources]("DeviceResources", notes{
		"resources":         "The matching resources, starting with those that have values. Resources that contain secrets are omitted.",
		"resources.devices": "The number of sampled devices that have a value for this resource.",
		"sampled":           "The number of matching devices that were sampled, at most 100.",
		"more":              "True if the list was truncated after 300 resources. Use resourceName to narrow the list.",
		"unknown":           "The terms of the search filter that were not recognized and were ignored.",
	})
)
