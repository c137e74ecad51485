package devices

import (
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// groupNavigation holds the links to the groups above and below the selected group.
type groupNavigation struct {
	Above []fleetview.GroupLink // beginning at the top
	Below []fleetview.GroupLink
	More  []fleetview.GroupLink // the remaining child groups, which are shown collapsed
	Page  string                // link to the page of the selected group, or ""
}

const maxUnfoldedGroups = 8

// findSelectedGroup returns the ID of the one group that a search selects. It returns "" if the search selects no
// group or several, as a name does that two groups share.
func findSelectedGroup(v *web.Visit, s search.Search) (id string, err error) {
	name := fleetview.SelectedGroup(s)
	id = fleetview.SelectedGroupID(s)
	if id != "" || name == "" {
		return id, nil
	}
	list, err := fleetview.QueryGroups(v,
		fleetview.IsGroupQuery+" and name eq '"+strings.ReplaceAll(name, "'", "''")+"'")
	if err != nil || len(list) != 1 {
		return "", err
	}
	return list[0].ID, nil
}

// loadGroupNavigation reads the parents and children of the selected group, or the top-level groups if
// there is no filter. The map counts holds the numbers of listed devices, as api.Census.By does.
func loadGroupNavigation(
	v *web.Visit, s search.Search, counts map[string]map[string]int64,
) (g groupNavigation, err error) {
	selected, err := findSelectedGroup(v, s)
	if err != nil || selected == "" && len(s.Words) > 0 {
		return g, err
	}
	childQuery := "type eq 'c8y_DeviceGroup'"
	if selected != "" {
		g.Above, err = groupsAbove(v, selected)
		if web.IsNotFound(err) { // the filter names a removed group
			return g, nil
		} else if err != nil {
			return g, err
		}
		childQuery = "type eq 'c8y_DeviceSubgroup' and bygroupid(" + selected + ")"
		g.Page = web.GroupURL(selected)
	}
	list, err := fleetview.QueryGroups(v, childQuery)
	for _, o := range list {
		link := fleetview.LinkToGroup(o.ID, o.Name)
		n := counts[search.GroupIDKey][o.ID]
		if n > 0 {
			link.Count = words.Number(n)
		}
		g.Below = append(g.Below, link)
	}
	slices.SortStableFunc(g.Below, func(a, b fleetview.GroupLink) int {
		return strings.Compare(words.NaturalSortKey(a.Name), words.NaturalSortKey(b.Name))
	})
	unfolded := min(len(g.Below), maxUnfoldedGroups)
	g.Below, g.More = g.Below[:unfolded], g.Below[unfolded:]
	return g, err
}

// maxGroupDepth limits the ancestors of a group that are shown.
const maxGroupDepth = 8

// groupsAbove returns the ancestors of a group, beginning at the top. If a group has several
// parents, it follows the first.
func groupsAbove(v *web.Visit, id string) (list []fleetview.GroupLink, err error) {
	for range maxGroupDepth {
		o, err := fleetview.ReadGroup(v, id)
		if err != nil {
			return nil, err
		}
		if len(o.AssetParents.References) == 0 {
			break
		}
		above := o.AssetParents.References[0].Object
		list = slices.Insert(list, 0, fleetview.LinkToGroup(above.ID, above.Name))
		id = above.ID
	}
	return list, nil
}
