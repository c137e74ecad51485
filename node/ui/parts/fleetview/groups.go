package fleetview

import (
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/ui/web"
)

// GroupLink is a link to the list of a group's devices, with an optional count.
type GroupLink struct{ Name, Address, Count string }

const (
	// maxGroups limits the groups that the page reads.
	maxGroups = 200
	// IsGroupQuery selects groups by their type, which the API can do without reading any device.
	IsGroupQuery = "(type eq 'c8y_DeviceGroup' or type eq 'c8y_DeviceSubgroup')"
)

// QueryGroups reads up to maxGroups groups that match a condition in the inventory's query language.
func QueryGroups(v *web.Visit, condition string) ([]platform.ManagedObjectJSON, error) {
	// With the second condition, the server does not look at any device.
	query := url.Values{
		"query": {"$filter=((" + condition + ") and not(has(lwm2mEndpoint)))"}, "pageSize": {strconv.Itoa(maxGroups)}, "withChildren": {"false"},
	}
	list, _, err := web.GetListPage[platform.ManagedObjectJSON](v, platform.ObjectsPath, platform.ManagedObjects, query)
	return list, err
}

// LinkToGroup returns a link to the list of the devices in one group. The link selects the group by its ID.
func LinkToGroup(id, name string) GroupLink {
	return GroupLink{Name: name, Address: web.DevicesURL(web.GroupFilter(id))}
}

// SelectedGroupID returns the group's ID if a search selects exactly one group, and does so by ID. Otherwise it
// returns "".
func SelectedGroupID(s search.Search) string {
	if id := (&search.Value{Text: SelectedGroup(s)}).GroupID(); id != 0 {
		return id.String()
	}
	return ""
}

// ReadGroup reads a group with its parents. It returns an error with the status 404 if there is no such object.
func ReadGroup(v *web.Visit, id string) (g platform.ManagedObjectJSON, err error) {
	query := url.Values{"withParents": {"true"}, "withChildren": {"false"}}
	err = v.Get(platform.ObjectsPath+"/"+url.PathEscape(id), query, &g)
	return g, err
}

// WithGroupName returns a search for use in headings. If s selects one group by its ID, the result has the group's
// name in place of the ID.
func WithGroupName(v *web.Visit, s search.Search) search.Search {
	id := SelectedGroupID(s)
	if id == "" {
		return s
	}
	group, _ := ReadGroup(v, id) // if the group cannot be read, the heading names no group
	s = WithoutKey(s, search.Group)
	s.Words = append(s.Words, search.Word{Key: search.Group, Values: []search.Value{{Text: group.Name}}})
	return s
}
