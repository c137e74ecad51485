package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Outlines calls visit for each of the tenant's measurements in the window w, until visit returns false. It takes the
// time buckets in the window's direction, so a visitor that narrows the window ends the scan early. It is meant for
// building an index, so it does not decode the values of compacted measurements. Devices that are moving to another
// tenant are included.
func (a *Everyone) Outlines(w *Window, visit func(ids.Object, *series.Point) bool) error {
	first, last, found, err := a.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	from := max(w.From, first.Start())
	to := min(w.To, last.End())
	for from < to {
		scan := bucketScan{Everyone: a, bucket: series.BucketOf(from), window: w}
		if w.Reverse {
			scan.bucket = series.BucketOf(to - 1)
			to = scan.bucket.Start()
		} else {
			from = scan.bucket.End()
		}
		err = scan.points(noColumns, visit)
		if err != nil || scan.stopped {
			return err
		}
		from = max(from, w.From)
		to = min(to, w.To)
	}
	return nil
}
