package admin

import (
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/view"
)

// exportFilters returns a filter for each source that the parameter sources or q selects, or else the request's only
// filter. It records errors in p.
func (s *site) exportFilters(r *http.Request, p *parameters) (filters iter.Seq2[api.MeasurementFilter, error], isSelection bool) {
	f := p.measurementFilter()
	sources := p.objectIDs("sources")
	isSearch := strings.TrimSpace(p.text("q")) != ""
	if f.HasSource && (sources != nil || isSearch) || sources != nil && isSearch {
		p.fault("only one of the query parameters \"source\", \"sources\" and \"q\" can be used; \"device\", \"group\" and \"filter\" count as \"q\"")
	}
	if isSearch {
		return s.filtersOfDevices(r, f, p.exportSearch(r)), true
	}
	return func(yield func(api.MeasurementFilter, error) bool) {
		if sources == nil {
			yield(f, nil)
		}
		err := s.checkSources(r, sources)
		if err != nil {
			yield(f, err)
			return
		}
		for _, id := range sources {
			if !yield(withSource(f, id), nil) {
				return
			}
		}
	}, sources != nil
}

// checkSources returns an error unless the caller can read the measurements of all sources.
func (s *site) checkSources(r *http.Request, sources []ids.Object) error {
	instant := api.MeasurementFilter{From: time.UnixMilli(1), To: time.UnixMilli(2)}
	for _, id := range sources {
		err := s.telemetry(r).EachMeasurement(r.Context(), withSource(instant, id), func(*api.StoredMeasurement) error { return nil })
		if err != nil {
			return err
		}
	}
	return nil
}

func withSource(f api.MeasurementFilter, source ids.Object) api.MeasurementFilter {
	f.Source = source
	f.HasSource = true
	return f
}

// exportSearch parses the parameter q, and rejects terms that it does not understand.
func (p *parameters) exportSearch(r *http.Request) (selection search.Search) {
	switch {
	case p.err != nil:
	case !callerOf(r).Permissions.Has(access.InventoryRead):
		p.err = api.Refuse(api.ErrForbidden, "Selecting devices with a search filter requires the permission %s.", access.InventoryRead)
	default:
		selection, p.err = groups.ParseSelection("Correct the filter first: ", p.text("q"))
	}
	return selection
}

// filtersOfDevices returns a copy of f for each selected device, in the order of their names. It reads the devices page
// by page, and fails rather than leave out those of a shard that does not answer.
func (s *site) filtersOfDevices(r *http.Request, f api.MeasurementFilter, selection search.Search) iter.Seq2[api.MeasurementFilter, error] {
	selection.Order = search.Name
	findPage := func(_ string, query url.Values, result any) error {
		parsed, err := search.Parse(query.Get("q"))
		if err != nil {
			return err
		}
		parsed.Current = true
		*result.(*api.Found), err = s.in(r).Find(r.Context(), parsed, api.Page{Size: platform.MaxPageSize, Cursor: query.Get("cursor")})
		return err
	}
	return func(yield func(api.MeasurementFilter, error) bool) {
		for device, err := range (view.Columns{}).All(r.Context(), findPage, selection) {
			var id ids.Object
			if err == nil {
				id, err = ids.ParseObject(device.ID)
			}
			if !yield(withSource(f, id), err) {
				return
			}
		}
	}
}
