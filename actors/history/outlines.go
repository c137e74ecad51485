package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// OutlinesIn calls visit for each of the tenant's measurements in time bucket b and window w, until visit returns
// false. It is meant for building an index, so it does not decode the values of compacted measurements. Devices that
// are moving to another tenant are included.
func (a *Everyone) OutlinesIn(b series.Bucket, w *Window, visit func(ids.Object, *series.Point) bool) error {
	return (&bucketScan{Everyone: a, bucket: b, window: w}).points(noColumns, visit)
}
