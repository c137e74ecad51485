package alarms

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/filter"
	"dormouse/codec/platform"
	"dormouse/node/internal/grouptable"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/web"
)

// maxGroupChoices limits the device groups that the filter of the alarm list offers. The pages of all other groups
// link to their alarms.
const maxGroupChoices = 200

// addDeviceGroups adds the device groups that the user can select, and names the selected group. The list of alarms
// is more important than this choice, so the page is shown without it if the groups cannot be read.
func (p *fleetAlarmsPage) addDeviceGroups(v *web.Visit) {
	if web.StreamOf(v.Request) != nil || !devicesearch.CanSelectGroupsByID(v) {
		return
	}
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var table grouptable.Table
	query := url.Values{"depth": {"auto"}, "withCounts": {"false"}, "pageSize": {strconv.Itoa(maxGroupChoices)}}
	_ = limited.Get(grouptable.Path, query, &table)
	selected := p.Choice.Group
	choices := []forms.Choice{{Name: "Any group"}}
	for _, g := range table.Groups {
		choices = append(choices, forms.Choice{Value: g.ID, Name: g.Path, Chosen: g.ID == selected})
	}
	if selected != "" {
		at := slices.IndexFunc(choices, func(c forms.Choice) bool { return c.Chosen })
		if at < 0 {
			group, _ := devicesearch.ReadGroup(limited, selected)
			at = len(choices)
			choices = append(choices, forms.Choice{Value: selected, Name: cmp.Or(group.Name, selected), Chosen: true})
		}
		p.DeviceGroup = web.Link{Name: choices[at].Name, Address: pageurl.Group(selected)}
	}
	if len(choices) > 1 {
		p.DeviceGroups = choices
	}
}

// groupMembers is what the inventory says about the direct members of a group: their number, and the first 100 IDs.
type groupMembers struct {
	ID          string
	ChildAssets struct {
		Count      int64
		References []struct{ ManagedObject struct{ ID string } }
	}
}

// hashMembers returns a hash of the members of a device group and of its subgroups. Without a group, it covers all
// groups that the user may see. In a large group, the hash can miss a device that has taken the place of another.
func hashMembers(v *web.Visit, group string) (string, error) {
	pageSize := strconv.Itoa(platform.MaxPageSize)
	var table grouptable.Table
	query := web.NonEmptyQuery("parent", group, "depth", "all", "withCounts", "false", "pageSize", pageSize)
	if err := v.Get(grouptable.Path, query, &table); err != nil {
		return "", err
	}
	var groups []string
	if group != "" {
		groups = append(groups, group)
	}
	for _, g := range table.Groups {
		groups = append(groups, g.ID)
	}
	members := map[string]any{}
	for some := range slices.Chunk(groups, filter.MaxIDs) {
		query = web.NonEmptyQuery("ids", strings.Join(some, ","), "pageSize", pageSize,
			"withChildren", "true", "withChildrenCount", "true", "skipChildrenNames", "true")
		found, _, err := web.GetListPage[groupMembers](v, platform.ObjectsPath, platform.ManagedObjects, query)
		if err != nil {
			return "", err
		}
		for _, g := range found {
			members[g.ID] = g.ChildAssets
		}
	}
	return forms.DigestOf(members), nil
}

// addMembers notes the members of the groups that a list with several pages depends on; see knownAlarms.
func (p *fleetAlarmsPage) addMembers(v *web.Visit) (err error) {
	dependsOnGroups := (p.Choice.Group != "" || v.IsLimited()) && devicesearch.CanSelectGroupsByID(v)
	hasButtons := p.CanChange && p.Found != "" && web.StreamOf(v.Request) == nil
	if dependsOnGroups && hasButtons && !p.Known.isComplete {
		p.Known.members, err = hashMembers(v, p.Choice.Group)
	}
	return err
}
