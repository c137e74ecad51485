package telemetry

import (
	"context"
	"slices"

	"dormouse/node/api"
	"dormouse/node/core/listing"
)

// readPage reads one page of events or alarms from all shards, and converts each item to its API form
// with show.
func readPage[T any](ctx context.Context, s *Service, f *api.ReportFilter, p api.Page, a reportArgs, show func(*Service, *report) (T, error)) (list api.List[T], err error) {
	all, total, err := s.list(ctx, f, p, a)
	if err != nil {
		return list, err
	}
	n, cut := pageLength(all, p, func(r *report) int { return r.Size + len(r.Stored) })
	list.Total = total
	list.Cut = cut
	if n < len(all) {
		all, list.Cursor = all[:n], cursorBetween(&all[n-1], &all[n])
	}
	if err := s.loadReports(ctx, all, a.Alarms); err != nil {
		return list, err
	}
	// Items without content were deleted or raised again in the meantime.
	all = slices.DeleteFunc(all, func(r report) bool { return r.Stored == nil })
	if len(all) == 0 {
		return list, nil
	}
	view := s.request()
	if list.Items, err = listing.Map(ctx, view.State, all, func(r report) (T, error) { return show(view, &r) }); err != nil {
		return api.List[T]{}, err
	}
	return list, nil
}

// loadReports completes a page of events or alarms by fetching the content of the large ones, for which the
// shards have so far sent only the size.
func (s *Service) loadReports(ctx context.Context, all []report, alarms bool) error {
	for _, b := range batchesOf(all, s.Env.Shards, func(r *report) (position, int) { return r.position(), r.Size }) {
		a := reportArgs{In: b.shard, Alarms: alarms, From: b.from, To: b.to, Limit: len(b.items)}
		wanted := map[string]*report{}
		for _, r := range b.items {
			wanted[r.ID], a.Only, a.Devices = r, append(a.Only, r.ID), append(a.Devices, r.position().Device)
		}
		a.Devices = slices.Compact(slices.Sorted(slices.Values(a.Devices)))
		found, err := findReports.Call(ctx, s, a)
		if err != nil {
			return err
		}
		for _, loaded := range found.Items {
			if r := wanted[loaded.ID]; r != nil {
				*r = loaded
			}
		}
	}
	return nil
}
