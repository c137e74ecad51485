package telemetry

import (
	"testing"
	"time"

	"dormouse/codec/series"
)

// A device that is moved can bring expired data into a bucket that has already been thinned.
func TestThinnedBucketIsReadAgainEveryHundredDays(t *testing.T) {
	start, versions := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), map[uint64]bool{}
	bucket := series.BucketOf(start.UnixMilli()) - 1
	for day := range 350 {
		cutoff := start.AddDate(0, 0, day).UnixMilli()
		kept := Kept{Since: [3]int64{cutoff, cutoff, cutoff}, Default: AllData, Rules: []Rule{{Data: AllData, Type: "kept"}}}
		versions[kept.fingerprint(bucket)] = true
	}
	if len(versions) != 4 {
		t.Errorf("the bucket is read %d times in 350 days, want 4", len(versions))
	}
}
