package fleet

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

const whyOnlyLwM2M = "only the operations of LwM2M devices can expire"

// checkNewExpiry runs at the leader, after the idempotency key has been looked up. A repeated request therefore gets its
// operation even after the expiry.
func (f *Fleet) checkNewExpiry(n *platform.NewOperation) error {
	if api.IsExpirySet(n) && f.isConnector(n.Device) {
		return api.RefuseExpiry(whyOnlyLwM2M)
	}
	return api.CheckExpiryAhead(n, f.env.ScheduleTime(time.Now()), time.Time{})
}

// checkForAgent checks an operation for a device that is not an LwM2M device.
func (f *Fleet) checkForAgent(n *platform.NewOperation) error {
	err := f.requireAgent(n.Device)
	if err == nil && api.IsExpirySet(n) {
		return api.RefuseExpiry(whyOnlyLwM2M)
	}
	if err == nil && n.Fragments.Wakes() {
		return api.RefuseWake(whyOnlyLwM2MWakes)
	}
	return err
}
