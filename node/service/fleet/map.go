package fleet

import (
	"context"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/geo"
)

// Map returns the devices that match a search, grouped into markers for the geographic map view v. Each node
// groups the devices of the shards that it leads. Map implements geo.Source.
func (f *Fleet) Map(ctx context.Context, s search.Search, v geo.View, p api.Page) (geo.Map, error) {
	if !isBasicOrder(s.Order) { // only lists may use the other orders, because only lists check the permissions for them
		s = s.Unsorted()
	}
	after, err := parseSearchCursor(p.Cursor, &s)
	if err != nil {
		return geo.Map{}, err
	}
	all, gaps, err := f.searchCluster(ctx, s, searchRequest{View: &v, Limit: p.Size, After: after})
	if err != nil {
		return geo.Map{}, err
	}
	m := all.Grid.Map(v)
	m.Gaps = gaps
	m.AsOf = apiTime(all.AsOf)
	for _, d := range all.Devices {
		m.Devices = append(m.Devices, d.Device)
	}
	if all.Upto != nil {
		m.Cursor = encodeSearchCursor(*all.Upto, &s)
	}
	return m, nil
}
