package rollout

import (
	"maps"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
)

const (
	// SettleTime is how long the outcome of a permit (a campaign's permission for a device to download or
	// install) can remain unknown. After this time, either the device has used the permit and that use is
	// committed, or the permit has expired.
	SettleTime = campaign.PermitLifetime + 4*time.Second
	// MaxCountAge limits how outdated a campaign's device counts may be. While the latest evaluated counts
	// are older than this, no device is permitted to start or install an update.
	MaxCountAge = 30 * time.Second
)

// Ledger enforces a campaign's limits by granting permits, which a device needs to start a transfer or to
// install. The ledger exists only in the memory of the node that runs the campaign.
//
// The ledger learns how many devices are transferring, or have an unconfirmed installation, from a periodic
// count of the campaign's devices. Because that count lags behind, the ledger also remembers its recent
// grants, so that no such device is overlooked. It forgets a grant only when a count shows that the permit
// was used, or when a count began at least SettleTime after the grant.
//
// A new leader does not know its predecessor's grants, so it waits for a count that began at least SettleTime
// after it took over.
type Ledger struct {
	tally    Tally
	revision int64
	counted  time.Time // when the count in tally began
	settled  time.Time // counts that began before this time may miss devices

	grants map[ids.Object]Grant
	number uint64
	pace   startLimiter
	awake  awakeFirst
	// nextAsk holds the next free retry time for rejected devices, to spread out their requests. Index
	// 0 is for devices that want to start, and index 1 for devices that want to install.
	nextAsk [2]time.Time
}

// Grant records that a campaign has permitted a device to download or install an update. It is kept while the
// campaign's periodic device count does not reflect that action yet.
type Grant struct {
	Device ids.Object `json:"device"`
	Number uint64     `json:"number"`

	given       time.Time
	slot, place bool
	cell        string
}

// Request is a device's request for its campaign's permission to start or install an update. It includes the
// device's radio cell and the state of its maintenance window, which the device's node has looked up.
type Request struct {
	campaign.PermitRequest
	Cell string `json:"cell,omitempty"`
	// Closed is how much longer the maintenance window stays closed for this step of this device, or 0
	// if the step may proceed.
	Closed time.Duration `json:"closed,omitempty"`
}

// NewLedger returns the Ledger, which grants update permits to devices, for a node that has just taken over a
// campaign. If a wave is already open, the previous leader may have granted permits. The ledger then grants
// nothing until those permits have been used or have expired.
func NewLedger(now time.Time, c *Course) *Ledger {
	l := &Ledger{tally: c.Tally, grants: map[ids.Object]Grant{}, number: uint64(now.UnixNano())}
	if len(c.Opened) > 0 {
		l.settled = now.Add(SettleTime)
		l.pace.inherited = l.settled
	}
	return l
}

// Grants returns the update permits that were granted to devices but are not known to have been used. The
// campaign's next count of its devices must check whether they were used.
func (l *Ledger) Grants() []Grant { return slices.Collect(maps.Values(l.grants)) }

// Observe gives the ledger a new count of the campaign's devices, t, whose evaluation has been committed. The
// arguments began and revision are the time and the campaign's revision at the start of counting.
//
// Observe forgets the granted permits that the count makes redundant: those that the count found to be used
// (the argument used), and those that were at least SettleTime old when counting began.
func (l *Ledger) Observe(began time.Time, revision int64, t Tally, used []Grant) {
	l.tally = t
	l.revision = revision
	l.counted = began
	for _, g := range used {
		if l.grants[g.Device].Number == g.Number {
			delete(l.grants, g.Device)
		}
	}
	maps.DeleteFunc(l.grants, func(_ ids.Object, g Grant) bool { return began.Sub(g.given) >= SettleTime })
}

// Counted returns how fresh the ledger's count of the campaign's devices is: the time at which the count last
// passed to Observe was started.
func (l *Ledger) Counted() time.Time { return l.counted }

// usage holds how much of each campaign limit is in use.
type usage struct {
	slots, places int64
	cells         map[string]int64 // transfers per radio cell, over all campaigns of the tenant
}

func (u *usage) add(g Grant, n int64) {
	if g.slot {
		u.slots += n
		u.cells[g.cell] += n
	}
	if g.place {
		u.places += n
	}
}

// Decide grants or rejects devices' requests for permission to download or install, and returns one Permit
// per request, in order. The argument others holds the ledgers of the tenant's other campaigns, because their
// transfers also count towards the limit per radio cell.
func (l *Ledger) Decide(now time.Time, c *Course, requests []Request, others []*Ledger) []campaign.Permit {
	u := usage{cells: map[string]int64{}}
	for _, ledger := range append(slices.Clip(others), l) { // l comes last, so slots and places end up counting only its grants
		u.slots = 0
		u.places = 0
		for cell, n := range ledger.tally.Cells {
			u.cells[cell] += n
		}
		for _, g := range ledger.grants {
			u.add(g, 1)
		}
	}
	places, taken := l.tally.Places(c.Plan.Limits)
	u.slots += l.tally.All().Slots
	u.places += taken

	permits := make([]campaign.Permit, len(requests))
	for i := range requests {
		r := &requests[i]
		old := l.grants[r.Device]
		u.add(old, -1) // the device's own earlier grant does not count against it
		if why := l.refusal(now, c, r, &u, places); why != "" {
			permits[i] = campaign.Permit{Why: why, Wait: max(l.retryDelay(now, c.Plan.Limits, r), standstillWait(now, c, r))}
		} else {
			permits[i] = l.grant(now, c.Plan.Limits, r)
		}
		u.add(l.grants[r.Device], 1)
	}
	return permits
}

// refusal returns a sentence that explains why a permit request must wait, or "" if the request can be
// granted.
func (l *Ledger) refusal(now time.Time, c *Course, r *Request, u *usage, places int64) string {
	limits := c.Plan.Limits
	switch {
	case c.State == Paused:
		return campaign.WhyPaused
	case c.State != Running, !c.IsCurrent(l.revision), l.counted.Before(l.settled), now.Sub(l.counted) > MaxCountAge:
		return "Waiting for the campaign to update its device counts."
	case r.Closed > 0:
		return "Waiting for the campaign's maintenance window to open."
	case l.awake.holdsBack(now, r):
		return l.awake.why
	case r.Place && u.places >= places:
		return l.awake.note(now, r,
			"Waiting for other devices to report back after installing: the campaign has reached its limit of unconfirmed installations.")
	case r.Slot && u.slots >= limits.Running:
		return l.awake.note(now, r, "Waiting because the campaign has reached its limit of concurrent transfers.")
	case r.Slot && r.Cell != "" && limits.PerCell > 0 && u.cells[r.Cell] >= limits.PerCell:
		return "Waiting because the device's radio cell has reached the campaign's limit of concurrent transfers per cell."
	case r.Start:
		return l.awake.note(now, r, l.pace.refusal(now, limits, r.Bytes))
	}
	return ""
}

// grant permits a device to proceed with its update, and charges the request to the campaign's limits. If the
// permit lets the device transfer or install, the ledger remembers it as a Grant until the campaign's device
// counts reflect its use.
func (l *Ledger) grant(now time.Time, limits Limits, r *Request) campaign.Permit {
	if r.Start {
		l.pace.charge(now, limits, r.Bytes)
	}
	if !r.Slot && !r.Place {
		return campaign.Permit{Granted: true}
	}
	l.number++
	l.grants[r.Device] = Grant{
		Device: r.Device, Number: l.number, given: now, cell: r.Cell,
		slot: r.Slot, place: r.Place || l.grants[r.Device].place,
	}
	return campaign.Permit{Granted: true, Number: l.number, Cell: r.Cell}
}

// These constants spread out the retries of devices whose permit request was rejected. Each device waits
// between minWait and maxWait. The retries of all devices together are spaced at a third of the campaign's
// interval between device starts, clamped to the range from minAskDistance to maxAskDistance.
const (
	minWait, maxWait               = time.Second, time.Hour
	minAskDistance, maxAskDistance = 2 * time.Millisecond, 20 * time.Millisecond
)

// maxStandstillWait limits the retry delay of a device that is waiting because its campaign is paused or its
// maintenance window is closed. A device that is awake thus notices within this time that the campaign was
// resumed or the window was moved.
const maxStandstillWait = 30 * time.Second

// standstillWait returns the minimum time that a device must wait before it asks again for permission to
// update, while its campaign is paused or its maintenance window is closed. Frequent retries would be
// wasteful, because these conditions can last for hours and each request causes two commits.
func standstillWait(now time.Time, c *Course, r *Request) time.Duration {
	wait := r.Closed
	if c.Pause != nil {
		wait = max(wait, now.Sub(c.Pause.Time)/10)
	}
	return min(wait, maxStandstillWait)
}

// retryDelay returns how long a device whose permit request was rejected should wait before it asks again.
// Rejected devices get consecutive, evenly spaced retry times, so that a million waiting devices cause no
// more load than a few hundred. The result does not depend on when the maintenance window opens, because an
// operator may move the window.
func (l *Ledger) retryDelay(now time.Time, limits Limits, r *Request) time.Duration {
	next := &l.nextAsk[0]
	if !r.Start {
		next = &l.nextAsk[1]
	}
	wait := min(max(next.Sub(now), minWait), maxWait)
	if r.Listens == 0 || wait < r.Listens {
		*next = now.Add(min(max(next.Sub(now), 0), maxWait) + min(max(startDistance(limits)/3, minAskDistance), maxAskDistance))
	}
	return wait
}
