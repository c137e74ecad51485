package devicetype

import (
	"slices"

	"dormouse/internal/domain/search"
)

// WithShownFilters returns a copy of the protocol for display, in which the device filter of each decoder is the result of show.
func (p *Protocol) WithShownFilters(show func(search.Selection) string) *Protocol {
	shown := *p
	shown.list = slices.Clone(p.list)
	for i, r := range shown.list {
		if r.Mapping != nil {
			shown.list[i].Mapping = r.Mapping.WithShownFilters(show)
		}
	}
	return &shown
}

// WithShownFilters is like the method of Protocol for one mapping.
func (m *Mapping) WithShownFilters(show func(search.Selection) string) *Mapping {
	shown := *m
	shown.Actions = slices.Clone(m.Actions)
	shown.filters = nil
	for i, a := range m.Actions {
		if a.Filter != "" {
			shown.Actions[i].Filter = show(m.Selections.Of(a.Filter, search.Watch))
		}
	}
	return &shown
}
