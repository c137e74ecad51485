package devices

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// groupNavigation holds the links to the groups above and below the selected group.
type groupNavigation struct {
	Above []devicesearch.GroupLink // beginning at the top
	Below []devicesearch.GroupLink
	More  []devicesearch.GroupLink // the remaining child groups, which are shown collapsed
}

const maxUnfoldedGroups = 8

// loadGroupNavigation reads the parents and children of the selected group, or the top-level groups if
// there is no filter. The map count holds the number of listed devices by group name.
func loadGroupNavigation(v *web.Visit, s filter.Search, count map[string]int64) (g groupNavigation, err error) {
	name, childQuery := devicesearch.SelectedGroup(s), "type eq 'c8y_DeviceGroup'"
	switch {
	case name != "":
		list, err := devicesearch.QueryGroups(v,
			devicesearch.IsGroupQuery+" and name eq '"+strings.ReplaceAll(name, "'", "''")+"'")
		if err != nil || len(list) != 1 { // if two groups have the name, their place in the tree is ambiguous
			return g, err
		}
		if g.Above, err = groupsAbove(v, list[0].ID); err != nil {
			return g, err
		}
		childQuery = "type eq 'c8y_DeviceSubgroup' and bygroupid(" + list[0].ID + ")"
	case len(s.Words) > 0:
		return g, nil
	}
	list, err := devicesearch.QueryGroups(v, childQuery)
	for _, o := range list {
		link := devicesearch.NewGroupLink(o.Name)
		if n := count[o.Name]; n > 0 {
			link.Count = words.Number(n)
		}
		g.Below = append(g.Below, link)
	}
	slices.SortStableFunc(g.Below, func(a, b devicesearch.GroupLink) int {
		return strings.Compare(naturalSortKey(a.Name), naturalSortKey(b.Name))
	})
	unfolded := min(len(g.Below), maxUnfoldedGroups)
	g.Below, g.More = g.Below[:unfolded], g.Below[unfolded:]
	return g, err
}

var digits = regexp.MustCompile(`[0-9]+`)

// naturalSortKey pads the numbers in a name with zeros, so that "Hall 2" sorts before "Hall 10".
func naturalSortKey(name string) string {
	return digits.ReplaceAllStringFunc(name, func(n string) string {
		return strings.Repeat("0", max(20-len(n), 0)) + n
	})
}

// maxGroupDepth limits the ancestors of a group that are shown.
const maxGroupDepth = 8

// groupsAbove returns the ancestors of a group, beginning at the top. If a group has several
// parents, it follows the first.
func groupsAbove(v *web.Visit, id string) (list []devicesearch.GroupLink, err error) {
	for range maxGroupDepth {
		var o devicesearch.GroupObject
		query := url.Values{"withParents": {"true"}, "withChildren": {"false"}}
		if err := v.Get(platform.ObjectsPath+"/"+id, query, &o); err != nil {
			return nil, err
		}
		if len(o.Parents.References) == 0 {
			break
		}
		above := o.Parents.References[0].Object
		list, id = append([]devicesearch.GroupLink{devicesearch.NewGroupLink(above.Name)}, list...), above.ID
	}
	return list, nil
}
