package ui

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/ui/words"
)

// groupNavigation holds the links to the groups above and below the selected group.
type groupNavigation struct {
	Above []groupLink // beginning at the top
	Below []groupLink
	More  []groupLink // further child groups, which are folded away
}

type groupLink struct{ Name, Address, Count string }

const (
	// maxGroups limits the groups that the page reads.
	maxGroups         = 200
	maxUnfoldedGroups = 8
	// isGroupQuery selects groups by their type, which the API can do without reading any device.
	isGroupQuery = "(type eq 'c8y_DeviceGroup' or type eq 'c8y_DeviceSubgroup')"
)

// groupObject is a group as the API returns it.
type groupObject struct {
	ID, Name string
	Parents  struct{ References []groupReference } `json:"assetParents"`
}

type groupReference struct {
	Object struct{ ID, Name string } `json:"managedObject"`
}

// groupNavigation reads the parents and children of the selected group, or the top-level groups if
// there is no filter. The map count holds the number of listed devices by group name.
func (v *visit) groupNavigation(s filter.Search, count map[string]int64) (g groupNavigation, err error) {
	name, childQuery := selectedGroup(s), "type eq 'c8y_DeviceGroup'"
	switch {
	case name != "":
		list, err := v.queryGroups(isGroupQuery + " and name eq '" + strings.ReplaceAll(name, "'", "''") + "'")
		if err != nil || len(list) != 1 { // if two groups have the name, their place in the tree is ambiguous
			return g, err
		}
		if g.Above, err = v.groupsAbove(list[0].ID); err != nil {
			return g, err
		}
		childQuery = "type eq 'c8y_DeviceSubgroup' and bygroupid(" + list[0].ID + ")"
	case len(s.Words) > 0:
		return g, nil
	}
	list, err := v.queryGroups(childQuery)
	for _, o := range list {
		link := newGroupLink(o.Name)
		if n := count[o.Name]; n > 0 {
			link.Count = words.Number(n)
		}
		g.Below = append(g.Below, link)
	}
	slices.SortStableFunc(g.Below, func(a, b groupLink) int { return strings.Compare(naturalSortKey(a.Name), naturalSortKey(b.Name)) })
	unfolded := min(len(g.Below), maxUnfoldedGroups)
	g.Below, g.More = g.Below[:unfolded], g.Below[unfolded:]
	return g, err
}

var digits = regexp.MustCompile(`[0-9]+`)

// naturalSortKey pads the numbers in a name with zeros, so that "Hall 2" sorts before "Hall 10".
func naturalSortKey(name string) string {
	return digits.ReplaceAllStringFunc(name, func(n string) string { return strings.Repeat("0", max(20-len(n), 0)) + n })
}

// maxGroupDepth limits the ancestors of a group that are shown.
const maxGroupDepth = 8

// groupsAbove returns the ancestors of a group, beginning at the top. If a group has several
// parents, it follows the first.
func (v *visit) groupsAbove(id string) (list []groupLink, err error) {
	for range maxGroupDepth {
		var o groupObject
		if err := v.get(platform.ObjectsPath+"/"+id, url.Values{"withParents": {"true"}, "withChildren": {"false"}}, &o); err != nil {
			return nil, err
		}
		if len(o.Parents.References) == 0 {
			break
		}
		above := o.Parents.References[0].Object
		list, id = append([]groupLink{newGroupLink(above.Name)}, list...), above.ID
	}
	return list, nil
}

func (v *visit) queryGroups(condition string) ([]groupObject, error) {
	query := url.Values{"query": {"$filter=(" + condition + ")"}, "pageSize": {strconv.Itoa(maxGroups)}, "withChildren": {"false"}}
	list, _, err := getListPage[groupObject](v, platform.ObjectsPath, platform.ManagedObjects, query)
	return list, err
}

func newGroupLink(name string) groupLink {
	s := filter.Search{Words: []filter.Word{{Key: filter.Group, Values: []filter.Value{{Text: name}}}}}
	return groupLink{Name: name, Address: devicesAddress(s.String())}
}
