package pageurl

import (
	"fmt"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

// Bulk returns the URL of a bulk operation's page.
func Bulk(id int64) string { return fmt.Sprint(web.Root, "bulk/", id) }

// DataPermissions are the permissions for a chart of many devices.
const DataPermissions = access.InventoryRead | access.DataRead

// DataParameters are the parameters that choose what the chart of many devices draws, apart from its time
// range.
var DataParameters = []string{"q", "series", "unit", "instances"}

// Data returns the URL of the chart of many devices. It takes the chart's parameters from q, and then
// applies the pairs of name and value. An empty value removes its parameter.
func Data(q url.Values, pairs ...string) string {
	changed := url.Values{}
	for _, name := range append([]string{"range", "from", "to", "zone"}, DataParameters...) {
		changed.Set(name, q.Get(name))
	}
	for i := 0; i < len(pairs); i += 2 {
		changed.Set(pairs[i], pairs[i+1])
	}
	maps.DeleteFunc(changed, func(_ string, values []string) bool { return values[0] == "" })
	return web.WithQuery(web.Root+"data", changed)
}

// Device returns the URL of a tab of a device. The tab "" is its first page.
func Device(id, part string) string {
	return strings.TrimSuffix(web.Root+"devices/"+id+"/"+part, "/")
}

// Devices returns the URL of the device list with a filter.
func Devices(typed string) string {
	return web.WithQuery(web.Root+"devices", web.NonEmptyQuery("q", typed))
}

// Group returns the URL of the page of a device group.
func Group(id string) string { return web.Root + "groups/" + id }

// GroupFilter returns the search filter for the devices in the group with the given ID and in its subgroups.
func GroupFilter(id string) string { return search.GroupIDKey + ":" + id }

// MapOfFilter returns the URL of the map. If the current page is the device list or the chart of many
// devices, the URL includes that page's search filter, without the sort order.
func MapOfFilter(v *web.Visit) string {
	var parsed search.Search
	if v.URL.Path == web.Root+"devices" || v.URL.Path == web.Root+"data" {
		parsed, _ = search.Parse(v.URL.Query().Get("q")) // the current page already reports an invalid filter
	}
	return Map("q", (&search.Search{Words: parsed.Words}).String())
}

// Map returns the URL of the map with pairs of parameter and value.
func Map(pairs ...string) string {
	return web.WithQuery(web.Root+"map", web.NonEmptyQuery(pairs...))
}

// DeviceType returns the URL of the page of a device type.
func DeviceType(object int, version string) string {
	return web.Root + "types/" + strconv.Itoa(object) + "/" + version
}

// Mapping returns the URL of a device type's page, with the form of one resource's mapping open.
func Mapping(object int, version string, resource int) string {
	return DeviceType(object, version) + "?r=" + strconv.Itoa(resource)
}
