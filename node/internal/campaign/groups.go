package campaign

import (
	"maps"
	"slices"

	"dormouse/codec/words"
)

// Pins has, for each filter that names groups, the IDs that those names stand for. With them a campaign
// follows a group that is renamed, and notices one that is gone.
type Pins map[string]words.Groups

// Search is ParseFilter with the groups of that filter. Without a filter, the search is empty.
func (p Pins) Search(filter string) (search words.Search, err error) {
	if filter != "" {
		search, err = ParseFilter(filter)
	}
	search.Pinned = p[filter]
	return search, err
}

// Searches is Search for each filter.
func (p Pins) Searches(filters []string) (searches []words.Search, err error) {
	searches = make([]words.Search, len(filters))
	for i := 0; i < len(filters) && err == nil; i++ {
		searches[i], err = p.Search(filters[i])
	}
	return searches, err
}

// LooksUp reports that the targets are still to be looked up, once or again.
func (c *Course) LooksUp() bool { return !c.Selected || c.Plan.Targets.Dynamic }

// Filters returns those that may still decide about a device.
func (c *Course) Filters() []string {
	filters := append([]string{c.Plan.Requires}, c.Exclusions...)
	if !c.Selected { // newcomers get their wave without a filter
		filters = c.Plan.Filters(c.Exclusions)
	}
	if c.LooksUp() {
		filters = append(filters, c.Plan.Targets.Filter)
	}
	return filters
}

// Pin adds or replaces pins, and drops those that decide nothing any more.
func (c *Course) Pin(more Pins) {
	pins, filters := Pins{}, c.Filters()
	maps.Copy(pins, c.Pins)
	maps.Copy(pins, more)
	maps.DeleteFunc(pins, func(filter string, groups words.Groups) bool {
		return len(groups) == 0 || c.IsOver() || !slices.Contains(filters, filter)
	})
	if c.Pins = pins; len(pins) == 0 {
		c.Pins = nil
	}
}
