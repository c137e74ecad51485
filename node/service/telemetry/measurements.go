package telemetry

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/present"
)

// maxSkip is the maximum number of items that paging by page number may skip in a list over all
// devices, because every shard has to send that many items. Paging by cursor has no such limit.
const maxSkip = 10000

// Measurements returns one page of the tenant's measurements that match the filter, oldest first unless
// f.Revert is set. It implements api.Telemetry.
func (s *Service) Measurements(ctx context.Context, f api.MeasurementFilter, p api.Page) (list api.List[platform.Measurement], err error) {
	stored, err := s.storedMeasurements(ctx, f, p)
	if err != nil {
		return list, err
	}
	list = api.List[platform.Measurement]{Cursor: stored.Cursor, Total: stored.Total, Cut: stored.Cut}
	list.Items, err = showMeasurements(stored.Items)
	return list, err
}

// findArgsOf returns the arguments that select all measurements of a filter, without a shard.
func findArgsOf(f api.MeasurementFilter) findArgs {
	return findArgs{
		Device: f.Source, Type: f.Type, Fragment: f.Fragment, Series: f.Series, Revert: f.Revert, Devices: f.Devices,
		From: unix(f.From, 0), To: unix(f.To, series.MaxTime+1),
	}
}

// simplifySelection turns a selection of one device into a source, which is the cheapest form. Several devices can be
// selected only from format level 9 on, because an earlier node would return the measurements of all devices.
func (s *Service) simplifySelection(f api.MeasurementFilter) (api.MeasurementFilter, error) {
	if f.Devices == nil {
		return f, nil
	}
	selected := f.Devices.IDs
	if f.HasSource {
		selected = f.Devices.Among([]ids.Object{f.Source})
	}
	if len(selected) == 1 {
		f.Source, f.HasSource, f.Devices = selected[0], true, nil
		return f, nil
	}
	f.Source, f.HasSource, f.Devices = 0, false, &api.DeviceSet{IDs: selected}
	return f, format.Require(s.Env.FormatLevel(), format.Ninth, "list the measurements of several selected devices")
}

// in returns the arguments for one shard, and reports whether that shard has any of the requested devices.
func (a findArgs) in(shards ids.Shards, shard ids.Shard) (_ findArgs, isNeeded bool) {
	a.In = shard
	a.Devices = a.Devices.In(shards, shard)
	return a, a.Devices == nil || len(a.Devices.IDs) > 0
}

// storedMeasurements is [Service.Measurements] without the conversion to the API's form.
func (s *Service) storedMeasurements(ctx context.Context, f api.MeasurementFilter, p api.Page) (list api.List[api.StoredMeasurement], err error) {
	f, err = s.simplifySelection(f)
	if err != nil {
		return list, err
	}
	a := findArgsOf(f)
	a.After = p.Cursor
	a.Limit = p.Size + 1
	a.Count = p.Total
	skip := int(p.Skip)
	if p.Cursor != "" {
		skip = 0
		if _, ok := series.ParseID(p.Cursor); !ok {
			return list, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", p.Cursor)
		}
	}
	first := ids.Shard(0)
	end := ids.Shard(s.Env.Shards)
	if f.HasSource {
		if err := s.checkSource(f.Source); err != nil {
			return list, err
		}
		first = s.Env.Shards.OfObject(f.Source)
		end = first + 1
	} else if p.Skip > maxSkip {
		return list, api.Refuse(api.ErrUnprocessable, "This page is too far into the measurements of all devices to be requested by number. "+
			"Follow the next links, or specify a source or a time range.")
	}
	for a.In = first; skip > maxSkip; skip -= maxSkip { // for a single source, skip in steps of maxSkip
		step := a
		step.Limit = maxSkip
		step.Count = false
		step.Inline = 1
		part, err := findMeasurements.Call(ctx, s, step)
		if err != nil {
			return list, err
		}
		if n := len(part.Items); n > 0 {
			a.After = part.Items[n-1].ID
		}
		if len(part.Items) < maxSkip {
			skip = 0
			break
		}
	}
	a.Limit += skip
	a.Inline = inlineSize(a.Limit)
	all, total, err := s.gatherPage(ctx, a, first, end)
	list.Total = total
	if err != nil {
		return list, err
	}
	all = all[min(skip, len(all)):]
	n, cut := pageLength(all, p, func(m *listed) int { return m.Size + len(m.Row) + len(m.shape) })
	list.Cut = cut
	if n < len(all) {
		all, list.Cursor = all[:n], all[n-1].ID
	}
	if err := s.loadMeasurements(ctx, all, f.Source); err != nil {
		return list, err
	}
	list.Items, err = s.decodeMeasurements(ctx, all)
	return list, err
}

// gatherPage collects the measurements for one page of a list from a range of shards. Normally it just calls
// Service.gather.
//
// For a list of all devices, except for the first page of a filtered one, it first uses the shards' in-memory
// indexes to find where the page ends, so that the shards read only the measurements on the page. If deleted
// measurements leave that page too short, it falls back to the normal way.
func (s *Service) gatherPage(ctx context.Context, a findArgs, first, end ids.Shard) (all []listed, total int64, err error) {
	if a.usesStretches() {
		guess := a
		guess.Peek = true
		all, _, err = s.gather(ctx, guess, first, end)
		if err == nil && len(all) == a.Limit {
			guess.Peek = false
			guess.Until = all[a.Limit-1].ID
			all, total, err = s.gather(ctx, guess, first, end)
		}
		if err != nil || len(all) == a.Limit {
			return all, total, err
		}
	}
	return s.gather(ctx, a, first, end)
}

// gather queries the shards in the range [first, end), and merges their measurements into one sorted list. It
// tells each shard where the page ends according to the results so far, so that the shard can skip
// measurements beyond that point.
func (s *Service) gather(ctx context.Context, a findArgs, first, end ids.Shard) (all []listed, total int64, err error) {
	// Measurements with equal times are ordered by device ID, and the shards are visited in the same order.
	shards := listing.ShardRange(first, end)
	if a.Revert {
		slices.Reverse(shards)
	}
	err = listing.AskInOrder(s.State, shards, func(shard ids.Shard) (part, error) {
		a, isNeeded := a.in(s.Env.Shards, shard)
		if !isNeeded {
			return part{}, nil
		}
		return findMeasurements.Call(ctx, s, a)
	}, func(p part) (more bool, err error) {
		found, err := p.appendTo(nil)
		total += p.Total
		all = merge(all, found, func(x, y *listed) int { return compare(x.key, y.key, a.Revert) })
		if len(all) >= a.Limit {
			all, a.Until = all[:a.Limit], all[a.Limit-1].ID
		}
		return true, err
	})
	if err != nil {
		return nil, 0, err
	}
	return all, total, nil
}

// loadMeasurements completes a page of measurements by fetching the content of the large ones, for which the
// shards have so far sent only the size. The argument source is the device that the list is about, or 0 for
// all devices.
func (s *Service) loadMeasurements(ctx context.Context, all []listed, source ids.Object) error {
	for _, b := range batchesOf(all, s.Env.Shards, func(m *listed) (position, int) { return m.key, m.Size }) {
		a := findArgs{In: b.shard, Device: source, From: b.from, To: b.to, Limit: len(b.items)}
		wanted := map[string]*listed{}
		for _, m := range b.items {
			wanted[m.ID] = m
			a.Only = append(a.Only, m.ID)
		}
		part, err := findMeasurements.Call(ctx, s, a)
		if err != nil {
			return err
		}
		found, err := part.appendTo(nil)
		if err != nil {
			return err
		}
		for _, loaded := range found {
			if m := wanted[loaded.ID]; m != nil {
				*m = loaded
			}
		}
	}
	return nil
}

// decodeMeasurements decodes the measurements that shards have returned, and adds the names of their sources.
func (s *Service) decodeMeasurements(ctx context.Context, all []listed) (decoded []api.StoredMeasurement, err error) {
	shapes := map[string]*series.Shape{}
	decoded = slices.Grow(decoded, len(all))
	for _, one := range all {
		if one.Row == nil { // the measurement was deleted in the meantime
			continue
		}
		shape := shapes[string(one.shape)]
		if shape == nil {
			shape = new(series.Shape)
			if *shape, err = series.ParseShape(one.shape); err != nil {
				return nil, err
			}
			shapes[string(one.shape)] = shape
		}
		m := api.StoredMeasurement{Key: one.key.Key, Shape: shape}
		err = parseValues(one.Row, &m)
		if err != nil {
			return nil, err
		}
		decoded = append(decoded, m)
	}
	return decoded, s.addSourceNames(ctx, decoded)
}

// showMeasurements converts stored measurements to their API form.
func showMeasurements(all []api.StoredMeasurement) (shown []platform.Measurement, err error) {
	shown = slices.Grow(shown, len(all))
	for i := range all {
		m, err := present.Measurement(all[i].Key, all[i].Shape, &all[i].Row)
		if err != nil {
			return nil, err
		}
		m.Name = all[i].SourceName
		shown = append(shown, m)
	}
	return shown, nil
}

// unix converts t to Unix milliseconds, clamped to the range that stored keys can represent. If t is the zero
// time, the result is the second argument.
func unix(t time.Time, zero int64) int64 {
	if t.IsZero() {
		return zero
	}
	return min(max(t.UnixMilli(), 0), series.MaxTime+1)
}

// listed is a measurement that a shard has returned for a list, with its position in the list and its encoded
// shape (type and series names).
type listed struct {
	item
	key   position
	shape []byte
}

// appendTo appends the measurements in a shard's response to the given slice, each with its list position and
// its shape (type and series names).
func (p *part) appendTo(all []listed) ([]listed, error) {
	for _, one := range p.Items {
		key, ok := series.ParseID(one.ID)
		if !ok || one.Size == 0 && (one.Shape < 0 || one.Shape >= len(p.Shapes)) {
			return nil, series.ErrRecord
		}
		m := listed{item: one, key: position{Key: key}}
		if one.Size == 0 {
			m.shape = p.Shapes[one.Shape]
		}
		all = append(all, m)
	}
	return all, nil
}

// Measurement returns the measurement with the given ID, or api.ErrNotFound. It implements
// api.Telemetry.
func (s *Service) Measurement(ctx context.Context, id string) (platform.Measurement, error) {
	key, ok := series.ParseID(id)
	if !ok {
		return platform.Measurement{}, noMeasurement(id)
	}
	err := s.checkSource(key.Device)
	if isNotFound(err) {
		err = noMeasurement(id)
	}
	if err != nil {
		return platform.Measurement{}, err
	}
	part, err := findMeasurements.Call(ctx, s, findArgs{
		In: s.Env.Shards.OfObject(key.Device), Device: key.Device, From: key.Time, To: key.Time + 1, Limit: 1 << 16, Only: []string{id},
	})
	if err != nil {
		return platform.Measurement{}, err
	}
	part.Items = slices.DeleteFunc(part.Items, func(i item) bool { return i.ID != id })
	one, err := part.appendTo(nil)
	if err != nil {
		return platform.Measurement{}, err
	}
	stored, err := s.decodeMeasurements(ctx, one)
	if err != nil {
		return platform.Measurement{}, err
	}
	all, err := showMeasurements(stored)
	if err != nil || len(all) == 0 {
		return platform.Measurement{}, cmp.Or(err, noMeasurement(id))
	}
	return all[0], nil
}

func noMeasurement(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no measurement with ID %q.", id)
}

// parseValues decodes a stored row into m, whose shape must be set.
func parseValues(row []byte, m *api.StoredMeasurement) error {
	err := series.ParseRow(row, &m.Row)
	if err == nil && len(m.Row.Values) != len(m.Shape.Series) {
		return series.ErrRecord
	}
	return err
}
