package devicesearch

import (
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/web"
)

// GroupLink is a link to the list of a group's devices, with an optional count.
type GroupLink struct{ Name, Address, Count string }

const (
	// maxGroups limits the groups that the page reads.
	maxGroups = 200
	// IsGroupQuery selects groups by their type, which the API can do without reading any device.
	IsGroupQuery = "(type eq 'c8y_DeviceGroup' or type eq 'c8y_DeviceSubgroup')"
)

// GroupObject is a group as the API returns it.
type GroupObject struct {
	ID, Name string
	Parents  struct{ References []GroupReference } `json:"assetParents"`
}

// GroupReference is the API's reference to a group, or to another parent of a managed object.
type GroupReference struct {
	Object struct{ ID, Name string } `json:"managedObject"`
}

// QueryGroups reads up to maxGroups groups that match a condition in the inventory's query language.
func QueryGroups(v *web.Visit, condition string) ([]GroupObject, error) {
	query := url.Values{
		"query": {"$filter=(" + condition + ")"}, "pageSize": {strconv.Itoa(maxGroups)}, "withChildren": {"false"},
	}
	list, _, err := web.GetListPage[GroupObject](v, platform.ObjectsPath, platform.ManagedObjects, query)
	return list, err
}

// NewGroupLink returns a link to the list of the devices in the group with the given name.
func NewGroupLink(name string) GroupLink {
	s := filter.Search{Words: []filter.Word{{Key: filter.Group, Values: []filter.Value{{Text: name}}}}}
	return GroupLink{Name: name, Address: pageurl.Devices(s.String())}
}
