package telemetry

import (
	"cmp"
	"context"
	"sort"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/core/owner"
)

const (
	// aheadPeriod divides time into periods of 18.6 hours, sixteen to a time bucket. Reading ahead stops at the end of
	// the cursor's period, because a filter that matches little would otherwise make it read all history.
	aheadPeriod = 1 << 26
	// maxLookUpsPerItem is the number of measurements that are looked up for each item of a page, before the keys
	// are given up as outdated.
	maxLookUpsPerItem = 16
)

// readsAhead reports whether the call continues a list of all devices, so that further pages are likely to follow.
func (a *findArgs) readsAhead() bool { return a.After != "" && a.usesIndex() }

// usesStretches reports whether the keys of the page are worth keeping. That excludes the first page of a filtered
// list, because the search for its keys could read all history.
func (a *findArgs) usesStretches() bool { return a.readsAhead() || a.usesIndex() && !a.isFiltered() }

func (a *findArgs) isFiltered() bool { return a.Type != "" || a.Fragment != "" || a.Series != "" }

// findAhead serves a page from keys that were read ahead. If complete is false, the caller must scan the store.
func (s *Service) findAhead(ctx context.Context, at owner.Here, a *findArgs, tenant series.Tenant) (p part, complete bool, err error) {
	if s.ahead == nil || !a.usesStretches() {
		return p, false, nil
	}
	q, w := s.aheadQuery(ctx, *a, tenant)
	if w.From >= w.To {
		return p, false, nil
	}
	keys, err := s.ahead.Next(a.In, q, func(add func(series.Key) int64) error {
		_, err := s.findWith(ctx, at, a, tenant, func(f *finder) error { return f.scanKeys(w, add) })
		return err
	})
	if err != nil {
		return p, false, err
	}
	if a.Peek {
		f := s.newFinder(ctx, a, tenant)
		return f.peek(f.onPage(keys.List)), true, nil
	}
	p, err = s.findWith(ctx, at, a, tenant, func(f *finder) (err error) {
		complete, err = f.lookUpAhead(keys)
		return err
	})
	return p, complete, err
}

// aheadQuery returns the query for the keys of a page, and the time range that a scan for these keys must cover. The
// range is empty if no keys can be read ahead.
func (s *Service) aheadQuery(ctx context.Context, a findArgs, tenant series.Tenant) (q ReadAheadQuery, w history.Window) {
	q.ReadAheadList = ReadAheadList{Tenant: tenant, Type: a.Type, Fragment: a.Fragment, Series: a.Series, Reverse: a.Revert}
	q.Need = a.Limit
	q.IsFirstPage = !a.readsAhead()
	if q.IsFirstPage {
		w = s.newFinder(ctx, &a, tenant).window
		q.After = startOf(w)
		q.Before = endOf(w)
		return q, w
	}
	a.Until = ""
	f := s.newFinder(ctx, &a, tenant)
	if !f.behind || f.after.Time < f.window.From || f.after.Time >= f.window.To {
		return q, w
	}
	w = f.window
	period := f.after.Time - f.after.Time%aheadPeriod
	w.From = max(w.From, period)
	w.To = min(w.To, period+aheadPeriod)
	q.After = f.after.Key
	q.Before = endOf(w)
	return q, w
}

// startOf returns the position that precedes all measurements of a window, in the window's direction.
func startOf(w history.Window) series.Key {
	w.Reverse = !w.Reverse
	return endOf(w)
}

// endOf returns the position that follows all measurements of a window, in the window's direction.
func endOf(w history.Window) series.Key {
	if w.Reverse {
		return series.Key{Time: w.From}
	}
	return series.Key{Time: w.To}
}

// scanKeys is the ReadAheadScan of a window. It includes expired measurements, because the
// retention rules may change before the keys are used.
func (f *finder) scanKeys(w history.Window, add func(series.Key) (lastTime int64)) error {
	var failed error
	err := f.all.Outlines(&w, func(device ids.Object, p *series.Point) bool {
		fits := true
		failed = f.ctx.Err()
		if failed == nil && f.args.isFiltered() {
			var k *kind
			k, failed = f.kind(device, p)
			fits = k.fits
		}
		if fits {
			w.EndAt(add(series.Key{Device: device, Time: p.Time, N: p.N}))
		}
		return failed == nil
	})
	return cmp.Or(err, failed)
}

// isPastPage reports whether no measurement from the position k on can belong on the page.
func (f *finder) isPastPage(k series.Key) bool {
	at := position{Key: k}
	return f.list.beyond(at) || compare(at, position{Key: endOf(f.window)}, f.args.Revert) >= 0
}

// onPage returns the first of the sorted keys, up to the end of the page.
func (f *finder) onPage(keys []series.Key) []series.Key {
	return keys[:sort.Search(len(keys), func(i int) bool { return f.isPastPage(keys[i]) })]
}

// lookUpAhead fills the list from keys that were read ahead, and reports whether they were sufficient.
func (f *finder) lookUpAhead(ahead *ReadAheadKeys) (complete bool, err error) {
	keys := f.onPage(ahead.List)
	most := freeMisses + maxLookUpsPerItem*f.args.Limit
	if err := f.addAt(keys[:min(len(keys), most)]); err != nil || f.list.full() {
		return true, err
	}
	if len(keys) > most {
		ahead.Discard()
		return false, nil
	}
	return f.isPastPage(ahead.End), nil
}

// lookUpOnly fills the list with the measurements that findArgs.Only names.
func (f *finder) lookUpOnly() error {
	var keys []series.Key
	for _, id := range f.args.Only {
		if k, ok := series.ParseID(id); ok && k.Time >= f.window.From {
			keys = append(keys, k)
		}
	}
	return f.addAt(keys)
}

// addAt adds the measurements that are stored at the given keys, until the list is full.
func (f *finder) addAt(keys []series.Key) error {
	var failed error
	err := f.all.PointsAt(keys, func(k series.Key, p *series.Point) bool {
		if p != nil {
			failed = f.add(k.Device, p)
		}
		return failed == nil && !f.list.full()
	})
	return cmp.Or(err, failed)
}
