package alarms

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// maxGroupChoices limits the device groups that the filter of the alarm list offers. The pages of all other groups
// link to their alarms.
const maxGroupChoices = 200

// addDeviceGroups adds the device groups that the user can select, and names the selected group. The list of alarms
// is more important than this choice, so the page is shown without it if the groups cannot be read.
func (p *fleetAlarmsPage) addDeviceGroups(v *web.Visit) {
	if web.StreamOf(v.Request) != nil {
		return
	}
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var table groups.Table
	query := url.Values{"depth": {"auto"}, "withCounts": {"false"}, "pageSize": {strconv.Itoa(maxGroupChoices)}}
	_ = limited.Get(groups.TablePath, query, &table)
	selected := p.Choice.Group
	choices := []web.Choice{{Name: "Any group"}}
	for _, g := range table.Groups {
		choices = append(choices, web.Choice{Value: g.ID, Name: g.Path, Chosen: g.ID == selected})
	}
	if selected != "" {
		at := slices.IndexFunc(choices, func(c web.Choice) bool { return c.Chosen })
		if at < 0 {
			group, _ := fleetview.ReadGroup(limited, selected)
			at = len(choices)
			choices = append(choices, web.Choice{Value: selected, Name: cmp.Or(group.Name, selected), Chosen: true})
		}
		p.DeviceGroup = web.Link{Name: choices[at].Name, Address: web.GroupURL(selected)}
	}
	if len(choices) > 1 {
		p.DeviceGroups = choices
	}
}

// addMeantGroup offers the search for a group if the user has typed only its name.
func (p *fleetAlarmsPage) addMeantGroup(v *web.Visit) {
	parsed, _ := search.Parse(p.Choice.Search) // a filter that exceeds the limits has no terms
	meant := p.Choice
	meant.Search = web.GroupsFor(v, parsed).Meant(p.Choice.Search)
	p.Meant = web.Link{Name: meant.Search, Address: meant.Address("")}
}
