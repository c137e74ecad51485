package fleet

import (
	"context"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// Bounds of lists that have an order. Each takes the places up to the end of its
// page, 1 KiB of memory for each at most, and a look at every object that there is.
const (
	maxPlaces  = 10_000 // that can be reached by a page's number
	maxOrdered = 8      // lists of one tenant at work in a node
)

// ordered ranks what there is, and then reads the objects of the page. One that goes
// in between is left out, one that changes is shown as it is by then.
func (f *Fleet) ordered(ctx context.Context, w walk) (api.List[platform.ManagedObject], error) {
	after, err := rankCursor(w.page.Cursor, len(w.what.Query.Order()))
	if err != nil {
		return w.list, err
	}
	if after != nil {
		w.page.Skip = 0
	}
	if w.page.Skip > maxPlaces-int64(w.page.Size) {
		return w.list, api.Refuse(api.ErrUnprocessable,
			"Only the first %d entries of a sorted list can be reached by page number. "+
				"Narrow the query, or follow the links from the first page.", maxPlaces)
	}
	release, err := f.sorting.Take(ctx, f.whose.tenant)
	if err != nil {
		return w.list, err
	}
	defer release()
	best, passed, err := w.rank(ctx, after)
	if err != nil || int64(len(best)) <= w.page.Skip {
		return w.list, err
	}
	if passed > int64(len(best)) {
		w.list.Cursor = best[len(best)-1].cursor()
	}
	err = w.show(ctx, best[w.page.Skip:], Rank.cursor)
	return w.list, err
}

// rank finds the best places behind a rank up to the end of the page, and how many
// there are behind it at all.
func (w *walk) rank(ctx context.Context, after *Rank) (best []Rank, passed int64, err error) {
	r := ranks{query: w.what.Query, most: int(w.page.Skip) + w.page.Size}
	err = w.turns(ctx, Select{Best: r.most, After: after}, 0, func(q *Select) {
		if len(best) == r.most && r.most > 0 {
			worst := best[r.most-1]
			q.Worst = &worst
		}
	}, func(found Selected) bool {
		best = r.merge(best, found.Best)
		passed += found.Passed
		if w.page.Total {
			w.list.Total += found.Matched
		}
		return true
	})
	return best, passed, err
}

// show reads the objects of a page. If they pass Page.MaxBytes it reads fewer, and the list gets
// the cursor of the last one.
func (w *walk) show(ctx context.Context, page []Rank, cursor func(Rank) string) error {
	named := walk{view: w.view, what: filter.Selection{IDs: make([]ids.Object, len(page))}, parent: w.parent}
	for i, r := range page {
		named.what.IDs[i] = r.ID
	}
	found := make(map[ids.Object]*platform.ManagedObject, len(page))
	bytes := 0
	tooLarge := func() bool { return w.page.MaxBytes > 0 && bytes > w.page.MaxBytes && len(page) > 1 }
	err := named.turns(ctx, Select{}, 0, func(q *Select) { q.Limit = len(page) }, func(s Selected) bool {
		for i := range s.Objects {
			m := &s.Objects[i]
			found[m.ID] = m
			bytes += sizeOf(m)
		}
		return !tooLarge()
	})
	if err != nil {
		return fmt.Errorf("cannot read a page of %d objects: %w", len(page), err)
	}
	if tooLarge() {
		page = page[:max(1, min(len(found)-1, len(page)*3/4))]
		w.list.Cursor, w.list.Cut = cursor(page[len(page)-1]), true
		return w.show(ctx, page, cursor)
	}
	w.list.Items = slices.Grow(w.list.Items, len(found))
	for _, r := range page {
		if m, there := found[r.ID]; there {
			w.list.Items = append(w.list.Items, *m)
		}
	}
	return nil
}
