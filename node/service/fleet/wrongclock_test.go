package fleet

import (
	"fmt"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// trueTime is an nodeenv.Clock that knows the true time, whatever the wall clock says.
type trueTime struct{ time.Time }

func (c trueTime) MaintenanceTime(now time.Time) time.Time { return timing.Min(c.Time, now) }
func (c trueTime) RecordTime(now time.Time) time.Time      { return timing.Max(c.Time, now) }
func (c trueTime) EstimatedTime() time.Time                { return c.Time }

func TestAllKeysExpireByTheMaintenanceTime(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		const keys = 10_100
		for i := range keys {
			n.put(3, wire.ClassOnce, fmt.Appendf(nil, "%016d", i), once(key("k", ""), begin).Value(1))
		}
		pass(1000 * keepKeys)
		for i, want := range []int{keys, keys, 0} {
			n.env.Clock = trueTime{begin.AddDate(0, 0, i)}
			if err := n.expireKeys(t.Context(), n.at(3)); err != nil || n.count(wire.ClassOnce) != want {
				t.Errorf("after %d days, %d keys are left: %v", i, n.count(wire.ClassOnce), err)
			}
		}
	})
}

func TestOperationEndsAtTheRecordTime(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		id, want := n.executing("d", begin), begin.AddDate(2, 0, 0)
		n.env.Clock = trueTime{want}
		if op, err := n.UpdateOperation(t.Context(), id, platform.OperationChange{Status: platform.Failed}); err != nil || !op.Updated.Equal(want) {
			t.Errorf("the operation ended at %v: %v", op.Updated, err)
		}
	})
}
