package campaign

import (
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/participant"
)

const (
	// SettleTime after a permit was given, it has been used and committed, or it is void.
	SettleTime = participant.PermitLifetime + 4*time.Second
	// MaxCountAge is how old a judgement may be on which permits are given.
	MaxCountAge = 30 * time.Second
)

// Ledger gives the permits of one campaign. It lives in the memory of the node that decides.
//
// A device that holds a slot or a place is in the last count, or has a grant here, or both. A
// grant goes only when a count has seen its use, or began after SettleTime. A new leader knows
// nothing of earlier grants, so it waits for a count that began SettleTime after its lead.
type Ledger struct {
	tally    Tally
	revision int64
	counted  time.Time // when that count began
	settled  time.Time // counts that began earlier may lack devices

	grants map[ids.Object]Grant
	number uint64
	pace   pace
	// nextAsk spreads the questions of refused devices: of those that want to begin, and to install.
	nextAsk [2]time.Time
}

// Grant is a permit whose use no count has seen.
type Grant struct {
	Device ids.Object `json:"device"`
	Number uint64     `json:"number"`

	given       time.Time
	slot, place bool
	cell        string
}

// Request is that of an endpoint, with what its node has looked up.
type Request struct {
	participant.PermitRequest
	Cell string `json:"cell,omitempty"`
	// Closed is how long the window stays closed for this step of this device.
	Closed time.Duration `json:"closed,omitempty"`
}

// NewLedger begins a lead.
func NewLedger(now time.Time, c *Course) *Ledger {
	l := &Ledger{tally: c.Tally, grants: map[ids.Object]Grant{}, number: uint64(now.UnixNano())}
	if len(c.Opened) > 0 {
		l.settled = now.Add(SettleTime)
		l.pace.inherited = l.settled
	}
	return l
}

// Grants are those that the next count must look for.
func (l *Ledger) Grants() []Grant { return slices.Collect(maps.Values(l.grants)) }

// Observe takes a count whose judgement is committed, with the grants whose use it has seen.
func (l *Ledger) Observe(began time.Time, revision int64, t Tally, used []Grant) {
	l.tally, l.revision, l.counted = t, revision, began
	for _, g := range used {
		if l.grants[g.Device].Number == g.Number {
			delete(l.grants, g.Device)
		}
	}
	maps.DeleteFunc(l.grants, func(_ ids.Object, g Grant) bool { return began.Sub(g.given) >= SettleTime })
}

// Counted is when the last count began.
func (l *Ledger) Counted() time.Time { return l.counted }

// usage is what is taken of the limits.
type usage struct {
	slots, places int64
	cells         map[string]int64 // over all campaigns of the tenant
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

// Decide answers requests in their order. others are the ledgers of the tenant's other campaigns.
func (l *Ledger) Decide(now time.Time, c *Course, requests []Request, others []*Ledger) []participant.Permit {
	u := usage{cells: map[string]int64{}}
	for _, ledger := range append(slices.Clip(others), l) { // l comes last, and sets slots and places
		u.slots, u.places = 0, 0
		for cell, n := range ledger.tally.Cells {
			u.cells[cell] += n
		}
		for _, g := range ledger.grants {
			u.add(g, 1)
		}
	}
	places, taken := l.tally.Places(c.Plan.Limits)
	u.slots, u.places = u.slots+l.tally.All().Slots, u.places+taken

	permits := make([]participant.Permit, len(requests))
	for i := range requests {
		r := &requests[i]
		old := l.grants[r.Device]
		u.add(old, -1) // a device does not compete with itself
		if why := l.refusal(now, c, r, &u, places); why != "" {
			permits[i] = participant.Permit{Why: why, Wait: max(l.waitOf(now, c.Plan.Limits, r), standstillWait(now, c, r))}
		} else {
			permits[i] = l.grant(now, c.Plan.Limits, r)
		}
		u.add(l.grants[r.Device], 1)
	}
	return permits
}

// refusal returns why a request must wait, or "".
func (l *Ledger) refusal(now time.Time, c *Course, r *Request, u *usage, places int64) string {
	limits := c.Plan.Limits
	switch {
	case c.State == Paused:
		return participant.WhyPaused
	case c.State != Running, !c.IsCurrent(l.revision), l.counted.Before(l.settled), now.Sub(l.counted) > MaxCountAge:
		return "The campaign counts its devices."
	case r.Closed > 0:
		return "The campaign's window is closed."
	case r.Place && u.places >= places:
		return "The campaign waits for devices that were told to install to come back."
	case r.Slot && u.slots >= limits.Running:
		return "The campaign has as many devices under way as it may."
	case r.Slot && r.Cell != "" && limits.PerCell > 0 && u.cells[r.Cell] >= limits.PerCell:
		return "Its radio cell has as many devices under way as it may."
	case r.Start:
		return l.pace.refusal(now, limits, r.Bytes)
	}
	return ""
}

func (l *Ledger) grant(now time.Time, limits Limits, r *Request) participant.Permit {
	if r.Start {
		l.pace.charge(now, limits, r.Bytes)
	}
	if !r.Slot && !r.Place {
		return participant.Permit{Granted: true}
	}
	l.number++
	l.grants[r.Device] = Grant{
		Device: r.Device, Number: l.number, given: now, cell: r.Cell,
		slot: r.Slot, place: r.Place || l.grants[r.Device].place,
	}
	return participant.Permit{Granted: true, Number: l.number, Cell: r.Cell}
}

// Refused devices ask again after minWait to maxWait. Together they ask three times as often as
// devices may start, but at distances from minAskDistance to maxAskDistance.
const (
	minWait, maxWait               = time.Second, time.Hour
	minAskDistance, maxAskDistance = 2 * time.Millisecond, 20 * time.Millisecond
)

// maxStandstillWait is how late a device that listens may notice a resume, or a window that was moved.
const maxStandstillWait = 30 * time.Second

// standstillWait is the least wait during a pause or a closed window. Those last for hours, and each
// question costs its endpoint two commits.
func standstillWait(now time.Time, c *Course, r *Request) time.Duration {
	wait := r.Closed
	if c.Pause != nil {
		wait = max(wait, now.Sub(c.Pause.Time)/10)
	}
	return min(wait, maxStandstillWait)
}

// waitOf gives a refused device the next free time to ask. So a million that wait cost no more
// than some hundred. Nobody sleeps until a window opens, because a person may move it.
func (l *Ledger) waitOf(now time.Time, limits Limits, r *Request) time.Duration {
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
