package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// OutlinesIn calls visit for each of the tenant's measurements in the time bucket b and the window w, until visit
// returns false. It is meant for building an index. Unlike PointsIn, it does not decode the values of compacted
// measurements, and it includes devices whose data is being transferred to another tenant.
func (a *Everyone) OutlinesIn(b series.Bucket, w *Window, visit func(ids.Object, *series.Point) bool) error {
	return (&bucketScan{Everyone: a, bucket: b, window: w}).points(noColumns, visit)
}
