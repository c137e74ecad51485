package keyring

import (
	"slices"
	"time"

	"dormouse/codec/exchange"
	"dormouse/internal/domain/provision"
)

const (
	// PlainRetryTime is how long after the first use of a key a device may fetch it again, because it may not have saved it.
	PlainRetryTime = time.Minute
	// PlainTriggerTime is how long a device has for beginning a bootstrap that the server has asked for.
	PlainTriggerTime = 10 * time.Minute
	// PlainAllowedTime is how long a device has for beginning the one bootstrap that an operator has allowed.
	PlainAllowedTime = 24 * time.Hour
	// UnseenUseTime is how long after it was first sent a key counts as used, if this cluster may never see its use.
	UnseenUseTime = 24 * time.Hour
)

// ExposesSecrets reports whether a device bootstraps without authentication and receives a secret in that bootstrap.
// The secrets are pre-shared keys, because such a device cannot be given a private key. The configuration need not
// contain the keys.
func ExposesSecrets(d *provision.Device) bool {
	if d.BootstrapSecurity() != provision.NoSec {
		return false
	}
	hasKey := func(s provision.Server) bool { return s.Security.Mode == provision.PSK }
	return d.Identity() != "" || slices.ContainsFunc(d.Servers, hasKey)
}

// PlainPermission is an operator's decision about a device's plain bootstrap. The values are those of the API.
type PlainPermission string

// The values of PlainPermission.
const (
	PlainOnce   PlainPermission = "once"
	PlainAlways PlainPermission = "always"
	PlainNone   PlainPermission = "none"   // takes the other permissions back
	PlainUnused PlainPermission = "unused" // the device has not used its secrets since the backup that was restored
)

// PlainUsage says what the server has seen of a device since it got its secrets.
type PlainUsage struct {
	IsUsed bool
	First  time.Time // the first use, or the zero time if that is not known
	Proven time.Time // the newest handshake, or other evidence that the secrets work
	Heard  time.Time // the newest message

	// Delivered is the time of the last bootstrap, if the device has accepted secrets whose use this cluster may never see.
	// It stands in for PlainGate.UsedFrom after a bootstrap by an earlier release.
	Delivered time.Time
}

// PlainGate is the stored state of one device. The zero value is open until the device has used its secrets.
type PlainGate struct {
	IsAlwaysOpen   bool
	OpensAtTrigger bool      // an operator has confirmed the queued requests to bootstrap
	WasTried       bool      // a bootstrap was rejected since the operator's last decision
	IsInDoubt      bool      // the device may have used its secrets after the backup that was restored
	AllowedUntil   time.Time // one bootstrap may begin until then
	OfferedAt      time.Time // the start of the last bootstrap whose secrets the device needed
	RetriesFrom    time.Time // the start of PlainRetryTime
	UsedFrom       time.Time // the secrets count as used from then on, even if this cluster has not seen it
}

// IsZero reports whether there is nothing to store.
func (g *PlainGate) IsZero() bool { return *g == PlainGate{} }

// IsUndecided reports whether a device that has asked for several bootstraps needs an operator's decision. Either the
// gate has rejected it, or its bootstraps are older than the gate.
func (g *PlainGate) IsUndecided() bool { return g.WasTried || g.IsZero() }

// IsOpen reports whether a plain bootstrap may begin.
func (g *PlainGate) IsOpen(now time.Time, u PlainUsage) bool {
	// The distance counts in both directions, so that a clock that is set back does not open the gate.
	mayRetry := now.Sub(g.RetriesFrom).Abs() < PlainRetryTime || now.Sub(u.First).Abs() < PlainRetryTime
	return g.IsAlwaysOpen || g.isAllowed(now) || !g.presumesUse(now, u) && (g.awaitsUse(u) || mayRetry)
}

// MayBeUsed reports whether the secrets are in use, or will count as used without further evidence. The argument
// hasBootstrapped says that the device has asked for a bootstrap, possibly before the gate could record the outcome.
func (g *PlainGate) MayBeUsed(u PlainUsage, hasBootstrapped bool) bool {
	return !g.awaitsUse(u) || g.IsInDoubt || !g.UsedFrom.IsZero() || hasBootstrapped && g.OfferedAt.IsZero()
}

// presumesUse reports whether the secrets count as used, whatever this cluster has seen of the device.
func (g *PlainGate) presumesUse(now time.Time, u PlainUsage) bool {
	from := g.UsedFrom
	if from.IsZero() && !u.Delivered.IsZero() {
		from = u.Delivered.Add(UnseenUseTime)
	}
	return g.IsInDoubt || !from.IsZero() && !now.Before(from)
}

func (g *PlainGate) isAllowed(now time.Time) bool {
	left := g.AllowedUntil.Sub(now)
	return left > 0 && left <= 2*PlainAllowedTime // more means that the clock was set back
}

// awaitsUse reports whether the device may have no working server account. A bootstrap deletes the old account, so a
// device that has lost power since then depends on another bootstrap, however late it returns.
func (g *PlainGate) awaitsUse(u PlainUsage) bool {
	if g.OfferedAt.IsZero() {
		return !u.IsUsed
	}
	// A message during the bootstrap proves nothing, because it may be the De-register of the old account.
	return !u.Proven.After(g.OfferedAt) && !u.Heard.After(g.OfferedAt.Add(exchange.ExchangeLifetime))
}

// Offer records that a plain bootstrap begins. A bootstrap during PlainRetryTime does not keep the gate open for longer.
// The argument mayStayUnseen says that this cluster may never see the secrets in use.
func (g *PlainGate) Offer(now time.Time, u PlainUsage, mayStayUnseen bool) {
	if g.isAllowed(now) {
		g.IsInDoubt = false
		g.UsedFrom = time.Time{}
		if mayStayUnseen { // the device may go on with the secrets that it has, if this bootstrap fails
			g.DeliverUnseen(now)
		}
	}
	if g.isAllowed(now) || g.awaitsUse(u) {
		g.WasTried = false
		g.AllowedUntil = time.Time{}
		g.OfferedAt = now
		g.RetriesFrom = now
	}
}

// DeliverUnseen records that secrets are being sent whose use this cluster may never see. The response does not matter,
// because it can be lost and is not authenticated. A repeated bootstrap does not keep the gate open for longer.
func (g *PlainGate) DeliverUnseen(now time.Time) {
	if g.UsedFrom.IsZero() {
		g.UsedFrom = now.Add(UnseenUseTime)
	}
}

// ImportUsed records that another installation has seen the secrets in use.
func (g *PlainGate) ImportUsed() { g.UsedFrom = time.UnixMilli(1) } // earlier than any node's clock

// Restored accounts for the time after a backup, in which the device may have used its secrets and its permission. It
// reports whether that closes a gate which was waiting for the use.
func (g *PlainGate) Restored(now time.Time, u PlainUsage) (closes bool) {
	if g.isAllowed(now) {
		g.AllowedUntil = now.Add(-PlainAllowedTime)
	}
	if !g.awaitsUse(u) || g.presumesUse(now, u) {
		return false
	}
	g.IsInDoubt = true
	return !g.IsAlwaysOpen
}

// UseNewKey records the first handshake with a rotated key. The usage is that before the handshake.
func (g *PlainGate) UseNewKey(now time.Time, u PlainUsage) {
	if !g.OfferedAt.IsZero() && g.awaitsUse(u) {
		g.RetriesFrom = now
	}
}

// Permit records an operator's decision.
func (g *PlainGate) Permit(now time.Time, p PlainPermission) {
	g.WasTried = false
	switch p {
	case PlainOnce:
		g.AllowedUntil = now.Add(PlainAllowedTime)
	case PlainAlways:
		g.IsAlwaysOpen = true
	case PlainUnused:
		if g.IsInDoubt && g.AllowedUntil.IsZero() {
			g.AllowedUntil = now.Add(-PlainAllowedTime) // a gate that is zero would not record the decision
		}
		g.IsInDoubt = false
	case PlainNone:
		g.IsAlwaysOpen = false
		g.OpensAtTrigger = false
		g.AllowedUntil = now.Add(-PlainAllowedTime) // not the zero time, which would mean that nobody has decided
	}
}

// Trigger is called before the server asks the device to bootstrap, and reports whether that bootstrap will be served.
func (g *PlainGate) Trigger(now time.Time) bool {
	until := now.Add(PlainTriggerTime)
	if g.OpensAtTrigger && (!g.isAllowed(now) || g.AllowedUntil.Before(until)) {
		g.AllowedUntil = until
	}
	return g.IsAlwaysOpen || g.isAllowed(now)
}
