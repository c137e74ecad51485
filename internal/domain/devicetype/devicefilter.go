package devicetype

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"dormouse/internal/domain/search"
)

// Devices from different vendors may use the same resource for payloads with different layouts. Each
// decoder of a mapping can therefore have a device filter that selects the devices to which it applies.

// filterKeys lists the search keys that a decoder's device filter may use. These keys describe what a
// device is. All other keys describe the device's state, which changes frequently.
var filterKeys = []search.Key{search.Free, search.Endpoint, search.Group, search.Type, search.Hardware, search.Revision, search.Firmware, search.Cell}

// parseFilter parses the device filter of a decoder. It rejects a filter that is empty, has a sort
// order, or uses a key that is not in filterKeys.
func parseFilter(text string) (*search.Search, error) {
	s, err := search.Parse(text)
	switch {
	case err != nil:
		return nil, err
	case len(s.Unknown) > 0:
		return nil, errors.New(s.Unknown[0].Text)
	case s.Sorted, len(s.Words) == 0, slices.ContainsFunc(s.Words, func(w search.Word) bool { return !slices.Contains(filterKeys, w.Key) }):
		return nil, errors.New("the filter of a decoder can select devices only by name, or with the keys endpoint, hw, hwrev, fw, type, group and cell")
	}
	return &s, s.CheckFreeWords(text)
}

// readFilters parses the device filters of a mapping's decoders into m.filters, and records a fault for
// each invalid filter.
func (b *body) readFilters(m *Mapping) {
	for i, a := range m.Actions {
		if a.Filter == "" {
			continue
		}
		s, err := parseFilter(a.Filter)
		if err != nil {
			b.fault(actionName(i)+".filter", "%v", err)
			continue
		}
		if m.filters == nil {
			m.filters = map[string]*search.Search{}
		}
		m.filters[a.Filter] = s
	}
}

// Decoder returns the mapping's action that uses the decoder with the given name, or nil if there is
// none. The caller must not modify the action.
func (m *Mapping) Decoder(name string) *Action {
	if i := slices.IndexFunc(m.Actions, func(a Action) bool { return a.Decoder == name }); i >= 0 && name != "" {
		return &m.Actions[i]
	}
	return nil
}

// FilterOf returns the parsed device filter of one of the mapping's actions, or nil if the action has
// no filter or the filter cannot be parsed. The caller must not modify the result.
func (m *Mapping) FilterOf(a *Action) *search.Search {
	s := m.filters[a.Filter]
	if s == nil && a.Filter != "" { // the mapping was constructed in code rather than parsed
		s, _ = parseFilter(a.Filter)
	}
	return s
}

// Selects reports whether the action a of the mapping applies to the device d, which is the case if the
// action has no device filter or the device matches the filter.
func (m *Mapping) Selects(a *Action, d *search.Device) bool {
	s := m.FilterOf(a)
	return a.Filter == "" || s != nil && s.Match(d, m.Groups, time.Time{})
}

// GroupTerms returns the search terms that select a device group, such as group:Harbour, from all device
// filters of the mapping. The field Mapping.Groups holds the group IDs to which these terms resolve.
func (m *Mapping) GroupTerms() (terms search.Search) {
	for i := range m.Actions {
		if s := m.FilterOf(&m.Actions[i]); s != nil {
			for _, w := range s.Words {
				if w.Key == search.Group {
					terms.Words = append(terms.Words, w)
				}
			}
		}
	}
	return terms
}

// readGroups parses the JSON field "groups" of a stored mapping, which contains Mapping.Groups.
func (b *body) readGroups() (groups search.Groups) {
	if raw := b.raw("groups"); raw != nil && json.Unmarshal(raw, &groups) != nil {
		b.fault("groups", "must be an object that maps group names to group IDs")
	}
	return groups
}
