package devicetype

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/internal/domain/search"
)

// Devices from different vendors may use the same resource for payloads with different layouts. Each
// decoder of a mapping can therefore have a device filter that selects the devices to which it applies.

// parseFilter parses the device filter of a decoder.
func parseFilter(text string) (*search.Search, error) {
	s, err := search.ParseForMessages(text)
	if err != nil {
		return nil, err
	}
	return &s, nil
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

// DeviceSelections returns the selection of each of the mapping's decoders that has a device filter.
func (m *Mapping) DeviceSelections() (all search.Selections) {
	for _, a := range m.Actions {
		if a.Filter != "" {
			all = append(all, m.Selections.Of(a.Filter, search.Watch))
		}
	}
	return all
}

// readStored parses a JSON field that only a stored mapping has.
func readStored[T any](b *body, name string) (value T) {
	raw := b.raw(name)
	if raw != nil && json.Unmarshal(raw, &value) != nil {
		b.fault(name, "is not valid")
	}
	return value
}
