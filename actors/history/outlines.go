package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// OutlinesIn is like PointsIn, but is meant for building an index. It does not decode the values of packed
// measurements, and it includes devices whose data is being transferred to another tenant.
func (a *Everyone) OutlinesIn(b series.Bucket, w *Window, visit func(ids.Object, *series.Point) bool) error {
	return (&bucketScan{Everyone: a, bucket: b, window: w}).points(noColumns, visit)
}
