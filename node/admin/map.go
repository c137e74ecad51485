package admin

import (
	"net/http"

	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/geo"
)

// maxMapPageSize is the maximum number of individual devices that a response of the map API lists, in
// addition to the clusters of nearby devices.
const maxMapPageSize = 500

// mapSource is a function that returns a tenant's source of map data. Its method get is the HTTP
// handler of the map route.
type mapSource func(tenant string) geo.Source

// MapRoutes returns the API route for the map of device positions. Its argument looks up the map data of a
// tenant.
func MapRoutes(of func(tenant string) geo.Source) RouteSet {
	return RouteSet{func(*site) []route {
		return inArea("lwm2m", []route{
			{id: "mapDevices", method: "GET", path: geo.MapPath, serve: need(access.InventoryRead, mapSource(of).get), scope: filtered, selects: byQ,
				summary: "Group the devices that match a search filter into clusters by position, for display on a map", query: "q cursor",
				parameters: mapParameters, answer: mapSchema},
		})
	}}
}

var mapParameters = []parameter{
	{name: "bbox", schema: tree{"type": "string"}, filter: true,
		description: "The bounding box as west,south,east,north in degrees. The default is the whole " +
			"world. If west is greater than east, the box crosses the antimeridian."},
	{name: "zoom", schema: tree{"type": "integer", "minimum": 0, "maximum": geo.MaxZoom},
		description: "The zoom level as on web maps, where the world is 256 pixels wide at level " +
			"0. By default, the bounding box fits into 800 pixels."},
	{name: "pageSize", schema: tree{"type": "integer", "minimum": 0, "maximum": maxMapPageSize},
		description: "The number of individual devices in the bounding box to list in addition to the clusters. The default is 0."},
}

var mapSchema = schemaOf[geo.Map]("DeviceMap", notes{
	"zoom":            "The zoom level used for clustering. It is lower than requested if there could otherwise be more than 2000 clusters.",
	"count":           "The number of matching devices in the bounding box, which is the sum of the clusters' counts.",
	"outside":         "The number of matching devices whose position is outside the bounding box.",
	"withoutPosition": "The number of matching devices without a valid c8y_Position.",
	"states":          "The number of devices in the bounding box, by state.",
	"alarms":          "The number of devices in the bounding box that have open alarms, by their highest alarm severity.",
	"clusters.alarms": "The number of devices in the cluster that have open alarms, by their highest alarm severity.",
	"bbox":            "The bounds (west, south, east, north) of the devices in the requested box. Omitted if the box contains no devices.",
	"clusters":        "The clusters of devices, largest first.",
	"clusters.bbox":   "The bounds (west, south, east, north) of the cluster's devices. To list these devices, request this bounding box.",
	"clusters.id":     "The ID of the device, if the cluster contains only one device.",
	"clusters.name":   "The name of the device, if the cluster contains only one device.",
	"devices":         "A page of the devices in the bounding box, if pageSize is specified.",
	"cursor":          "The cursor for the next page of devices. Omitted on the last page.",
	"asOf":            "The time at which the device states were determined. Positions are always current.",
	"counting":        "The number of shards whose devices are still being loaded. Try again shortly for a complete result.",
	"missing":         "Shards for which no node responded.",
})

// get responds with the matching devices in a bounding box, clustered by position for the requested
// zoom level.
func (of mapSource) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	search := q.permittedSearch(r)
	box := geo.World
	if len(search.Unknown) > 0 {
		q.reject("q", "%s", search.Unknown[0].Text)
	}
	if text := q.text("bbox"); text != "" {
		var err error
		if box, err = geo.ParseBox(text); err != nil {
			q.reject("bbox", "%v", err)
		}
	}
	zoom := int(q.integer("zoom", -1, 0, geo.MaxZoom))
	page := api.Page{Size: int(q.integer("pageSize", 0, 0, maxMapPageSize)), Cursor: q.text("cursor")}
	if len(page.Cursor) > filter.MaxCursor {
		q.fault("the query parameter \"cursor\" is not a valid paging cursor for this list: omit it to start at the first page")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	source, err := narrowed(r, of)
	if err != nil {
		return answer{}, err
	}
	m, err := source.Map(r.Context(), search, geo.NewView(box, zoom), page)
	return jsonAnswer("", m, err)
}
