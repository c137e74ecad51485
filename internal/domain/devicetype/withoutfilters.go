package devicetype

import "slices"

// WithoutDeviceFilters returns a copy of the protocol whose decoders have no device filters. It is meant for
// display to users who may not learn the names of the groups and devices in these filters.
func (p *Protocol) WithoutDeviceFilters() *Protocol {
	stripped := *p
	stripped.list = slices.Clone(p.list)
	for i, r := range stripped.list {
		if r.Mapping == nil {
			continue
		}
		m := *r.Mapping
		m.Actions = slices.Clone(m.Actions)
		m.Groups = nil
		m.filters = nil
		for k := range m.Actions {
			m.Actions[k].Filter = ""
		}
		stripped.list[i].Mapping = &m
	}
	return &stripped
}
