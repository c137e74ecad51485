package keyring

import "time"

const (
	// MaxRequests limits how often a device is asked to bootstrap for one delivery.
	MaxRequests = 4
	// firstPause is the time in which a message of the device does not prove that it has ignored the first request. It
	// doubles with each further request.
	firstPause = 15 * time.Second
)

// Delivery tracks the server's requests to bootstrap. It begins anew with each rotation and each deliverkeys command.
type Delivery struct {
	HasBegun bool // a request has been sent

	Requests     uint8     // the number of requests that the device has accepted
	AcceptedAt   time.Time // when it has accepted the last one
	Registration uint16    // the device's number of registrations at that time

	IsRefused bool // the device has rejected the request, or has finished a bootstrap without one of the keys
	IsOver    bool // the server has stopped asking

	// LacksAccount gives the cause of IsRefused: the server could not tell where to write the bootstrap key. It exists
	// from format level 8 on.
	LacksAccount bool
}

// Accepted records that the device has agreed to bootstrap.
func (d *Delivery) Accepted(now time.Time, registration uint16) {
	d.Requests++
	d.AcceptedAt = now
	d.Registration = registration
}

// Offer records that a bootstrap may write the server key from now on, and perhaps the bootstrap key.
func (r *Ring) Offer(withBootstrapKey bool) {
	r.Server.advance(Waiting, Offered)
	if withBootstrapKey {
		r.Bootstrap.advance(Waiting, Offered)
	}
}

// WritesBootstrapKey reports whether a bootstrap should write the bootstrap key. That is risky, so it waits for the
// device's turn in its campaign.
func (r *Ring) WritesBootstrapKey() bool {
	return r.Delivery.HasBegun && r.Bootstrap.Progress.IsPending()
}

// AwaitsBackup reports whether the delivery must wait, because the loss of the new bootstrap key would lock the device
// out. The function returns when the last successful backup began, and is called only if that matters.
func (r *Ring) AwaitsBackup(backupBegan func() time.Time) bool {
	return !r.BackupAfter.IsZero() && r.Bootstrap.Progress == Waiting && !backupBegan().After(r.BackupAfter)
}

// Bootstrapped records the success of the bootstrap to which the keys were offered.
func (r *Ring) Bootstrapped(tookBootstrapKey bool) {
	r.Server.advance(Offered, Delivered)
	if tookBootstrapKey {
		r.Bootstrap.advance(Offered, Delivered)
	}
}

// Step is what the server does next for a delivery.
type Step uint8

// The values of Step.
const (
	Wait Step = iota
	Ask
	Succeed
	Fail
)

// NextStep decides about a device that is registered at the LwM2M server, and was last heard there at the given time.
func (r *Ring) NextStep(heard time.Time, registration uint16) Step {
	d := &r.Delivery
	switch {
	case len(r.Server.Older) == 0 && !r.Bootstrap.Progress.IsPending():
		return Succeed
	case d.IsRefused:
		return Fail
	case d.Requests == 0:
		return Ask
	case registration == d.Registration && heard.Sub(d.AcceptedAt).Abs() < firstPause<<(d.Requests-1): // the clock may have been set back
		return Wait
	case d.Requests >= MaxRequests:
		return Fail
	}
	return Ask
}
