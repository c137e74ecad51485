package fleetview

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/ui/web"
)

// GroupField is the field beside a search filter in which the user chooses a group by its path. The filter that is stored
// has the group's ID, so it survives a renaming. See SplitGroup and JoinGroup.
var GroupField = web.Input{
	Label: "Only in the group", Placeholder: "any group", Hint: "The devices of its subgroups are included.",
	Type: "group",
}

// SplitGroup divides a search filter into the value of a GroupField and the other terms. It leaves the filter whole
// unless the filter selects exactly one group by its ID, and the user can see that group.
func SplitGroup(v *web.Visit, filter string) (group, rest string) {
	parsed, _ := search.Parse(filter) // an invalid filter stays whole
	id := SelectedGroupID(parsed)
	before, after, found := strings.Cut(" "+filter+" ", " "+web.GroupFilter(id)+" ")
	if id == "" || !found {
		return "", filter
	}
	tree, _ := web.LoadGroups(v, "")
	if _, err := tree.ByID(id); err != nil {
		return "", filter
	}
	return web.GroupText(tree, id), strings.TrimSpace(before + " " + after)
}

// JoinGroup narrows a search filter to the group in the posted GroupField of the given name, if that is not empty.
func JoinGroup(v *web.Visit, field, filter string) (string, error) {
	chosen, err := web.ChosenGroups(v, "", field)
	if len(chosen) == 0 {
		return filter, err
	}
	if filter == platform.AllDevices {
		filter = ""
	}
	return strings.TrimSpace(web.GroupFilter(chosen[0]) + " " + filter), nil
}
