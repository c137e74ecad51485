package campaigns

import (
	"testing"
	"time"
)

func TestOperationsAreSpacedOnlyAsRequested(t *testing.T) {
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	for _, spacing := range []time.Duration{0, time.Microsecond, 500 * time.Microsecond, 20 * time.Millisecond, time.Minute} {
		j := Job{Start: now, Ramp: spacing.Seconds(), Selected: true}
		j.Counts.Of[Planned] = 1_000_000
		count := j.TakeBatch(now)
		if pause := j.NextBatch().Sub(now); count < 1 || count > maxBatch || pause != time.Duration(count)*spacing {
			t.Errorf("with a spacing of %v, %d operations are followed by a pause of %v", spacing, count, pause)
		}
	}
}
