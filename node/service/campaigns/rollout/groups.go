package rollout

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// GroupNames maps the IDs of device groups to their names.
type GroupNames map[ids.Object]string

// Pins records which device groups a campaign's search filters refer to. It maps each filter to the IDs that
// the filter's group names were resolved ("pinned") to. With these IDs, a campaign keeps working when a group
// is renamed, and can detect that a group was deleted.
type Pins map[string]search.Groups

// Of returns a copy of p that contains only the entries for the given filters.
func (p Pins) Of(filters []string) Pins {
	pins := maps.Clone(p)
	maps.DeleteFunc(pins, func(filter string, _ search.Groups) bool { return !slices.Contains(filters, filter) })
	return pins
}

// Search parses a device search filter with ParseFilter, and attaches the IDs that p records for the filter's
// group names. An empty filter yields an empty search.
func (p Pins) Search(filter string) (search search.Search, err error) {
	if filter != "" {
		search, err = ParseFilter(filter)
	}
	search.Bound = p.Selection(filter).Groups
	search.Mode = p.Selection(filter).Mode
	search.IsStored = true
	return search, err
}

// Selection returns a filter with the groups that p records for it.
func (p Pins) Selection(filter string) search.Selection {
	s := search.Selection{Text: filter, Mode: search.Act, Groups: search.BoundGroups{}}
	for name, pinned := range p[filter] {
		for _, id := range pinned {
			s.Groups[name] = append(s.Groups[name], search.GroupRef{ID: id, Name: name})
		}
	}
	return s
}

// Searches calls Search for each filter and returns the searches in the same order. It stops at the
// first error.
func (p Pins) Searches(filters []string) (searches []search.Search, err error) {
	searches = make([]search.Search, len(filters))
	for i := range filters {
		searches[i], err = p.Search(filters[i])
		if err != nil {
			return searches, err
		}
	}
	return searches, nil
}

// CurrentFilter updates the group names in a campaign's search filter after groups have been renamed. It
// identifies the groups by the IDs that p records for the filter, and takes their current names from the
// argument all.
func (p Pins) CurrentFilter(filter string, all groups.Tree) string {
	return all.Show(p.Selection(filter))
}

// WithFilters returns a copy of the plan in which each search filter is replaced by the result of
// rewrite.
func (p Plan) WithFilters(rewrite func(filter string) string) Plan {
	p.Targets.Filter, p.Requires, p.Waves = rewrite(p.Targets.Filter), rewrite(p.Requires), slices.Clone(p.Waves)
	for i := range p.Waves {
		p.Waves[i].Filter = rewrite(p.Waves[i].Filter)
	}
	return p
}

// LooksUp reports whether the campaign will still search for devices to include. That is the case if its
// initial search has not finished, or if its targets are dynamic, which means that the search is repeated.
func (c *Course) LooksUp() bool { return !c.Selected || c.Plan.Targets.Dynamic }

// TargetGroup returns the ID of the device group that the campaign targets (targets.groupId in its plan). It
// returns 0 if the plan names no group, or if the campaign's set of devices is final.
func (c *Course) TargetGroup() ids.Object {
	if !c.LooksUp() {
		return 0
	}
	return ids.Object(c.Plan.Targets.Group)
}

// Filters returns the campaign's search filters that can still affect a device. The requirements and the
// exclusions are always included. The filters that select devices and assign them to waves are included only
// while the campaign can still add devices.
func (c *Course) Filters() []string {
	if c.LooksUp() {
		return append(c.Plan.Filters(c.Exclusions), c.Plan.Targets.Filter)
	}
	return append([]string{c.Plan.Requires}, c.Exclusions...)
}

// ActivePins returns the IDs of the device groups that the campaign's filters still depend on (see Filters),
// or nil if the campaign is over. It omits the groups of filters that are no longer used, so that deleting
// such a group does not block the campaign.
func (c *Course) ActivePins() Pins {
	if c.IsOver() {
		return nil
	}
	return c.Pins.Of(c.Filters())
}

// FollowGroups updates the group IDs that the campaign has stored for the group names in its filters. The
// argument all lists the groups that currently exist. FollowGroups resolves names that have no IDs yet, adds
// new groups that match a wildcard name, and records each group's current name. It returns an error if a name
// matches no group, or if a stored group has been deleted.
func (c *Course) FollowGroups(all groups.Tree) error {
	return c.pin(all, c.Filters(), c.TargetGroup(), pinning{})
}

// RenewGroups updates the IDs of the device groups that the campaign's filters refer to. Unlike FollowGroups,
// it accepts a group that was deleted and recreated: any new groups with the deleted group's last known name
// replace that group.
func (c *Course) RenewGroups(all groups.Tree) error {
	return c.pin(all, c.Filters(), c.TargetGroup(), pinning{replace: true})
}

// PinExclusion resolves the group names in a filter that excludes devices from the campaign, and stores the
// group IDs. IDs that were stored for the same filter earlier are kept, so repeating an exclusion never
// excludes fewer devices.
func (c *Course) PinExclusion(all groups.Tree, filter string) error {
	return c.pin(all, []string{filter}, 0, pinning{byName: true})
}

// IsPausedForGroup reports whether the campaign is paused because a group that it depends on was
// deleted.
func (c *Course) IsPausedForGroup() bool { return c.Pause != nil && c.Pause.Kind == ByGroup }

// PauseForGroup pauses the campaign because a device group that it depends on was deleted. If the campaign is
// already paused for another reason, this pause takes over, so that the operator learns about the group
// before resuming. Drafts and campaigns that are over are left unchanged.
func (c *Course) PauseForGroup(now time.Time, reason string) {
	if c.State == Draft || c.IsOver() || c.IsPausedForGroup() {
		return
	}
	var code msgcode.Code
	if c.Pause != nil { // a guard against repeating the campaign must survive
		code = msgcode.Code(c.Pause.Code)
		reason += " Earlier pause: " + DescribePause(c.Pause)
	}
	c.State = Paused
	c.Pause = &Pause{Kind: ByGroup, Time: now, Wave: max(len(c.Opened)-1, 0), Reason: reason, Code: string(code)}
}

type pinning struct {
	byName  bool // names that are already pinned are resolved again
	replace bool // deleted groups are replaced by groups with the same name
}

// maxNamedDeletedGroups is the maximum number of deleted groups that an error message names.
const maxNamedDeletedGroups = 5

// pin resolves the group names in a campaign's filters to group IDs, and checks that the group with the ID
// target still exists. It stores the results in c.Pins and c.GroupNames. It replaces these maps instead of
// modifying them, because copies of a Course share them.
func (c *Course) pin(all groups.Tree, filters []string, target ids.Object, how pinning) error {
	pins := Pins{}
	names := GroupNames{}
	maps.Copy(pins, c.Pins)
	maps.Copy(names, c.GroupNames)
	var losses []string
	if g, found := all[target]; found {
		names[target] = campaign.ClipReason(g.Name)
	} else if target != 0 {
		losses = append(losses, fmt.Sprintf("The group %.100q (groupId %s) no longer exists.", names[target], target))
	}
	for _, filter := range filters {
		parsed, err := c.Pins.Search(filter)
		if err != nil {
			return err
		}
		groups := search.Groups{}
		for _, v := range parsed.GroupValues() {
			old := c.Pins[filter][v.Name()]
			pinned, lost := c.existingPinnedGroups(all, old, how.replace)
			if len(old) == 0 || v.Open || how.byName {
				pinned = append(pinned, all.Match(&v)...)
			}
			losses = append(losses, lost...)
			if len(old)+len(pinned) == 0 {
				return api.Refuse(api.ErrUnprocessable, "The group %.100q does not exist.", v.Text)
			}
			for _, id := range pinned {
				names[id] = campaign.ClipReason(all[id].Name)
			}
			groups[v.Name()] = slices.Compact(slices.Sorted(slices.Values(pinned)))
			pins[filter] = groups
		}
	}
	losses = slices.Compact(slices.Sorted(slices.Values(losses)))
	if len(losses) > 0 {
		return api.Refuse(api.ErrUnprocessable, "%s", strings.Join(losses[:min(len(losses), maxNamedDeletedGroups)], " "))
	}
	c.GroupNames = names
	if len(pins) > 0 {
		c.Pins = pins
	}
	return nil
}

// existingPinnedGroups checks which of the campaign's device groups, given by their IDs in pinned, still exist. It
// returns the existing groups, and an error message for each deleted group. If replace is true and other
// groups now have a deleted group's name, it returns those groups instead of the error message.
func (c *Course) existingPinnedGroups(all groups.Tree, pinned []ids.Object, replace bool) (there []ids.Object, lost []string) {
	for _, id := range pinned {
		if _, found := all[id]; found {
			there = append(there, id)
			continue
		}
		last := c.GroupNames[id]
		heirs := namesakes(all, last)
		heirs = slices.DeleteFunc(heirs, func(heir ids.Object) bool { return slices.Contains(pinned, heir) })
		switch {
		case len(heirs) == 0:
			lost = append(lost, fmt.Sprintf("The group %.100q no longer exists.", last))
		case replace:
			there = append(there, heirs...)
		default:
			lost = append(lost, fmt.Sprintf("The group %.100q was deleted, and another group now has its name. "+
				"Check the members of that group, because the campaign will use it instead.", last))
		}
	}
	return there, lost
}

// namesakes returns the groups whose name is the one that a campaign has recorded for a deleted group.
func namesakes(all groups.Tree, recorded string) (found []ids.Object) {
	for id, g := range all {
		if strings.EqualFold(campaign.ClipReason(g.Name), recorded) {
			found = append(found, id)
		}
	}
	return found
}
