package telemetry

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// missesBeforeShapeCheck is the number of measurements that a filtered scan of all devices reads without a match, before
// it checks whether the filter can match anything in the shard.
const missesBeforeShapeCheck = 256

// stopIfNothingCanMatch ends a scan that has found nothing so far, if no shape (type and list of series) in the shard
// matches the filter. A device has few shapes, however many measurements it has.
func (f *finder) stopIfNothingCanMatch() error {
	if f.seen != missesBeforeShapeCheck || f.part.Total > 0 || !f.args.isFiltered() {
		return nil
	}
	mayMatch, err := f.anyShapeMayMatch()
	f.isFutile = !mayMatch
	return err
}

// anyShapeMayMatch reports whether a measurement in the shard may have a shape that matches the filter. It examines the
// shapes of all tenants, because a measurement can refer to a shape that its device has left with an earlier tenant.
func (f *finder) anyShapeMayMatch() (mayMatch bool, err error) {
	var rejected []byte // the next device usually has an equal shape
	err = f.all.State.Scan(f.all.Shard, wire.ClassShape, nil, nil, false, func(key, stored []byte) bool {
		switch number := binary.BigEndian.Uint32(key[len(key)-4:]); {
		case number == 0: // this record is a history.Mark
		case number >= history.MaxShapes: // further shapes may be stored inside the rows
			mayMatch = true
		case !bytes.Equal(stored, rejected):
			shape, err := series.ParseShape(stored)
			mayMatch = err != nil || f.args.matchesShape(&shape) // the scan reports the damage if it needs this shape
			rejected = append(rejected[:0], stored...)
		}
		return !mayMatch && f.ctx.Err() == nil
	})
	return mayMatch, cmp.Or(err, f.ctx.Err())
}

// matchesShape reports whether measurements of a shape pass the filters for type, fragment and series.
func (a *findArgs) matchesShape(s *series.Shape) bool {
	return (a.Type == "" || a.Type == s.Type) && hasSeries(s, a.Fragment, a.Series)
}
