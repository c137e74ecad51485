package rollout

import (
	"maps"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/msgcode"
	"dormouse/node/service/groups"
)

// Bindings records what the names in a campaign's filters meant when they were saved. Its maps and slices are replaced instead
// of modified, because copies of a Course share them.
type Bindings struct {
	Selections search.Selections `json:"selections,omitempty"` // of the plan
	Spared     search.Selections `json:"spared,omitempty"`     // of the exclusions

	// Pins and GroupNames take the place of the other fields below format level 9. Pins has the groups of each filter, and
	// GroupNames has the last known names of those groups and of the group in targets.groupId.
	Pins       map[string]search.Groups `json:"pins,omitempty"`
	GroupNames map[ids.Object]string    `json:"groupNames,omitempty"`
}

// NewBindings returns the bindings of some selections in the form of format level 9.
func NewBindings(all search.Selections) (b Bindings) {
	for _, s := range all.Bound() {
		if s.Mode == search.Spare {
			b.Spared = append(b.Spared, s)
		} else {
			b.Selections = append(b.Selections, s)
		}
	}
	return b
}

// Pin adds a selection to new bindings in the form of format level 8.
func (b *Bindings) Pin(s search.Selection, tree groups.Tree) {
	if b.Pins == nil {
		b.Pins = map[string]search.Groups{}
		b.GroupNames = map[ids.Object]string{}
	}
	parsed := s.Search()
	pinned := search.Groups{}
	maps.Copy(pinned, b.Pins[s.Text]) // an exclusion can have the same text as a wave
	for _, w := range parsed.GroupTerms() {
		for _, v := range w.Values {
			all := pinned[v.Name()]
			for _, ref := range s.Groups[v.Name()] {
				all = append(all, ref.ID)
				b.GroupNames[ref.ID] = ref.Name
			}
			for _, id := range tree.Meaning(&parsed, &w, &v) {
				all = append(all, id)
				b.GroupNames[id] = campaign.ClipReason(tree[id].Name)
			}
			pinned[v.Name()] = slices.Compact(slices.Sorted(slices.Values(all)))
		}
	}
	if len(pinned) > 0 && !s.MayBeDynamic {
		b.Pins[s.Text] = pinned
	}
}

// Selection returns one of the campaign's filters with its bindings. The mode of an exclusion is search.Spare, and that of any
// other filter is search.Act.
func (b *Bindings) Selection(filter string, mode search.Mode) search.Selection {
	stored := b.Selections
	if mode == search.Spare {
		stored = b.Spared
	}
	return b.withPins(stored.Of(filter, mode), b.Pins[filter])
}

func (b *Bindings) withPins(s search.Selection, pins search.Groups) search.Selection {
	if len(pins) > 0 {
		s.Groups = search.BoundGroups{}
	}
	for name, pinned := range pins {
		for _, id := range pinned {
			s.Groups[name] = append(s.Groups[name], search.GroupRef{ID: id, Name: b.GroupNames[id]})
		}
	}
	return s
}

// Target returns the selection of the campaign's target filter or target group. Its text is empty if the plan has neither.
func (c *Course) Target() search.Selection {
	id := ids.Object(c.Plan.Targets.Group)
	if id == 0 {
		return c.Selection(c.Plan.Targets.Filter, search.Act)
	}
	s := c.Selections.Of(search.GroupText(id), search.Act)
	s.MayBeDynamic = true
	if _, isPinned := c.GroupNames[id]; isPinned {
		s = c.withPins(s, search.Groups{new(search.GroupByID(id)).Name(): {id}})
	}
	return s
}

// PlanSelections returns the selections of the requirements, of each wave and of the targets, in this order.
func (c *Course) PlanSelections() (all search.Selections) {
	for _, filter := range c.Plan.Filters(nil) {
		all = append(all, c.Selection(filter, search.Act))
	}
	return append(all, c.Target())
}

// ExclusionSelections returns the selection of each exclusion.
func (c *Course) ExclusionSelections() (all search.Selections) {
	for _, filter := range c.Exclusions {
		all = append(all, c.Selection(filter, search.Spare))
	}
	return all
}

// ActiveSelections returns the selections that can still affect a device. Those of the targets and the waves can do so only while
// the campaign adds devices.
func (c *Course) ActiveSelections() search.Selections {
	if c.IsOver() {
		return nil
	}
	all := c.PlanSelections()
	if !c.LooksUp() {
		all = all[:1]
	}
	return slices.DeleteFunc(append(all, c.ExclusionSelections()...), func(s search.Selection) bool { return s.Text == "" })
}

// SelectionsWith returns all selections of the campaign, after replacing those whose text and mode are among changed.
func (c *Course) SelectionsWith(changed search.Selections) search.Selections {
	all := append(c.PlanSelections(), c.ExclusionSelections()...)
	for i, s := range all {
		j := slices.IndexFunc(changed, func(other search.Selection) bool { return other.Text == s.Text && other.Mode == s.Mode })
		if j >= 0 {
			all[i] = changed[j]
		}
	}
	return all
}

// Searches returns a search for each of Plan.Filters. The search of a wave is empty once all devices have their waves, so that
// the removal of its group does not stop the campaign.
//
// From format level 9 on, a last search has those exclusions of the targets that a device may have met only because it had not
// been read when it was selected.
func (c *Course) Searches(level format.Level) (searches []search.Search) {
	for i, filter := range c.Plan.Filters(nil) {
		if i > 0 && !c.LooksUp() {
			filter = ""
		}
		searches = append(searches, c.Selection(filter, search.Act).Search())
	}
	for _, s := range c.ExclusionSelections() {
		searches = append(searches, s.Search())
	}
	if level < format.Ninth {
		return searches
	}
	searches = append(searches, search.Search{Words: new(c.Target().Search()).FactExclusions()})
	for i := range searches {
		isWave := i > 0 && i <= len(c.Plan.Waves)
		searches[i] = searches[i].ForAction(isWave || c.Plan.IncludeUnknown)
	}
	return searches
}

// WithCurrentNames returns a copy of the campaign in which each filter is the result of show.
func (c Course) WithCurrentNames(show func(search.Selection) string) *Course {
	c.Plan = c.Plan.WithFilters(func(filter string) string { return show(c.Selection(filter, search.Act)) })
	c.Exclusions = slices.Clone(c.Exclusions)
	for i, filter := range c.Exclusions {
		c.Exclusions[i] = show(c.Selection(filter, search.Spare))
	}
	c.Sweeps = slices.Clone(c.Sweeps)
	for i, sweep := range c.Sweeps {
		c.Sweeps[i].Filter = show(c.Selection(sweep.Filter, search.Spare))
	}
	return &c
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
