package web

import (
	"fmt"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
)

// BulkURL returns the URL of a bulk operation's page.
func BulkURL(id int64) string { return fmt.Sprint(Root, "bulk/", id) }

// DataPermissions are the permissions for a chart of many devices.
const DataPermissions = access.InventoryRead | access.DataRead

// DataParameters are the parameters that choose what the chart of many devices draws, apart from its time
// range.
var DataParameters = []string{"q", "series", "unit", "instances"}

// DataURL returns the URL of the chart of many devices. It takes the chart's parameters from q, and then
// applies the pairs of name and value. An empty value removes its parameter.
func DataURL(q url.Values, pairs ...string) string {
	changed := url.Values{}
	for _, name := range append([]string{"range", "from", "to", "zone"}, DataParameters...) {
		changed.Set(name, q.Get(name))
	}
	for i := 0; i < len(pairs); i += 2 {
		changed.Set(pairs[i], pairs[i+1])
	}
	maps.DeleteFunc(changed, func(_ string, values []string) bool { return values[0] == "" })
	return WithQuery(Root+"data", changed)
}

// DeviceURL returns the URL of a tab of a device. The tab "" is its first page.
func DeviceURL(id, part string) string {
	return strings.TrimSuffix(Root+"devices/"+id+"/"+part, "/")
}

// DevicesURL returns the URL of the device list with a filter.
func DevicesURL(typed string) string {
	return WithQuery(Root+"devices", NonEmptyQuery("q", typed))
}

// GroupURL returns the URL of the page of a device group.
func GroupURL(id string) string { return Root + "groups/" + id }

// GroupFilter returns the search filter for the devices in the group with the given ID and in its subgroups.
func GroupFilter(id string) string { return search.GroupIDKey + ":" + id }

// MapURLOfFilter returns the URL of the map. If the current page is the device list or the chart of many
// devices, the URL includes that page's search filter, without the sort order.
func MapURLOfFilter(v *Visit) string {
	var parsed search.Search
	if v.URL.Path == Root+"devices" || v.URL.Path == Root+"data" {
		parsed, _ = search.Parse(v.URL.Query().Get("q")) // the current page already reports an invalid filter
	}
	return MapURL("q", (&search.Search{Words: parsed.Words}).String())
}

// MapURL returns the URL of the map with pairs of parameter and value.
func MapURL(pairs ...string) string {
	return WithQuery(Root+"map", NonEmptyQuery(pairs...))
}

// DeviceTypeURL returns the URL of the page of a device type.
func DeviceTypeURL(object int, version string) string {
	return Root + "types/" + strconv.Itoa(object) + "/" + version
}

// MappingURL returns the URL of a device type's page, with the form of one resource's mapping open.
func MappingURL(object int, version string, resource int) string {
	return DeviceTypeURL(object, version) + "?r=" + strconv.Itoa(resource)
}
