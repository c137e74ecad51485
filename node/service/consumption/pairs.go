package consumption

import (
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
)

// flagUnpaired flags the periods in which a meter was exchanged for one that the query does not select, because the total
// then lacks a part of the period. A query that names its devices asks only about those.
func (c *computation) flagUnpaired(d *DeviceResults) {
	terms := c.query.Search.Words
	hasOnlyNames := len(terms) > 0 && !slices.ContainsFunc(terms, func(w search.Word) bool { return !w.Key.IsName() || w.Not })
	if d.Predecessor|d.Successor == 0 || c.query.Source != 0 || hasOnlyNames {
		return
	}
	for i := range d.Periods {
		r := &d.Periods[i]
		if r.Flags&metering.Installed != 0 && !c.selection.has(d.Predecessor) || r.Flags&metering.Replaced != 0 && !c.selection.has(d.Successor) {
			r.Flags |= metering.Unpaired
		}
	}
}

func (s *selection) has(id ids.Object) bool {
	if s.sortedIDs == nil {
		for i := range s.devices {
			s.sortedIDs = append(s.sortedIDs, s.devices[i].id)
		}
		slices.Sort(s.sortedIDs)
	}
	_, found := slices.BinarySearch(s.sortedIDs, id)
	return found
}
