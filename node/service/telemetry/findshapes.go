package telemetry

import (
	"slices"

	"dormouse/codec/series"
)

// mayMatchAnything reports whether a shape (type and list of series) in the shard may match the filter of a list of all
// devices. It uses the shapes in memory, which can include deleted ones.
func (s *Service) mayMatchAnything(a *findArgs) bool {
	return s.heads == nil || a.Device != 0 || !a.isFiltered() || s.heads.shards[a.In].shapes.mayHave(a.matchesShape)
}

// missesBeforeShapeCheck is the number of measurements that a filtered scan of all devices reads without a match, before
// it checks whether the filter can match anything in the shard.
const missesBeforeShapeCheck = 256

// stopIfNothingCanMatch ends a scan that has found nothing so far, if no stored shape in the shard matches the filter.
// That happens if the matching shapes have been deleted, or if the shard's shapes are not all in memory.
func (f *finder) stopIfNothingCanMatch() error {
	if f.seen != missesBeforeShapeCheck || f.part.Total > 0 || !f.args.isFiltered() {
		return nil
	}
	mayMatch := false
	var rejected []byte // the next device usually has an equal shape
	err := scanShapes(f.ctx, f.all.State, f.all.Shard, func(key, stored []byte) bool {
		isShape, isLast := classifyShapeKey(key)
		if isLast || isShape && !slices.Equal(stored, rejected) {
			shape, err := series.ParseShape(stored)
			mayMatch = isLast || err != nil || f.args.matchesShape(&shape) // the scan reports the damage if it needs this shape
			rejected = append(rejected[:0], stored...)
		}
		return !mayMatch
	})
	f.isFutile = !mayMatch
	return err
}

// matchesShape reports whether measurements of a shape pass the filters for type, fragment and series.
func (a *findArgs) matchesShape(s *series.Shape) bool {
	return (a.Type == "" || a.Type == s.Type) && hasSeries(s, a.Fragment, a.Series)
}
