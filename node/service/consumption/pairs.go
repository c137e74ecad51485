package consumption

import (
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
)

// flagUnpaired flags the periods in which a meter was exchanged for one that the query does not select, because the total
// then lacks a part of the period. A query that names its devices asks only about those.
func (c *computation) flagUnpaired(d *DeviceResults) error {
	terms := c.query.Search.Words
	hasOnlyNames := len(terms) > 0 && !slices.ContainsFunc(terms, func(w search.Word) bool { return !w.Key.IsName() || w.Not })
	if d.Predecessor|d.Successor == 0 || c.query.Source != 0 || hasOnlyNames {
		return nil
	}
	err := c.selection.loadIDs()
	if err != nil {
		return err
	}
	for i := range d.Periods {
		r := &d.Periods[i]
		if r.Flags&metering.Installed != 0 && !c.selection.has(d.Predecessor) || r.Flags&metering.Replaced != 0 && !c.selection.has(d.Successor) {
			r.Flags |= metering.Unpaired
		}
	}
	return nil
}

// loadIDs prepares for calls of has. It does nothing if it has already run.
func (s *selection) loadIDs() error {
	if s.sortedIDs != nil {
		return nil
	}
	s.sortedIDs = make([]ids.Object, 0, s.count)
	err := s.each(func(d device) error {
		s.sortedIDs = append(s.sortedIDs, d.id)
		return nil
	})
	slices.Sort(s.sortedIDs)
	return err
}

func (s *selection) has(id ids.Object) bool {
	_, found := slices.BinarySearch(s.sortedIDs, id)
	return found
}
