package campaign

import (
	"time"

	"dormouse/codec/ids"
)

// PermitLifetime is how long a device may act on a campaign's permission to start or install an update.
// Pausing a campaign must take effect within 10 s, which allows 8 s for permissions already granted and 2 s
// for the commit.
//
// The time is measured on the device's node from the moment of the request, so the clocks of two nodes are
// never compared.
const PermitLifetime = 8 * time.Second

// PermitRequest asks a campaign for permission to take the next step of a change on a device that is awake.
// Four flags say what the step needs: Start (a share of the campaign's rate limits), Slot (one of its
// concurrent transfers), Install (an open time window) and Place (room under its limit of unconfirmed
// installations).
//
//	                                          Start  Slot  Install  Place
//	a firmware or profile change begins         x     x
//	a transfer resumes after a sleep                  x
//	a lost package is sent again                      x       x
//	Execute, or the first write of a profile                  x       x
//	the first request of a command              x     x       x       x
//	that request again, while unconfirmed                     x
type PermitRequest struct {
	Tenant   string     `json:"-"` // the tenant's name as it appears in stored records
	Campaign int64      `json:"-"`
	Device   ids.Object `json:"device"`

	Start   bool  `json:"start,omitempty"`   // counts against the limits startsPerMinute and bytesPerSecond
	Slot    bool  `json:"slot,omitempty"`    // needs a transfer slot under the limits running and perCell
	Install bool  `json:"install,omitempty"` // the device will be told to install, so the time window must be open
	Place   bool  `json:"place,omitempty"`   // counts against unheard, the limit of unconfirmed installations
	Bytes   int64 `json:"bytes,omitempty"`   // the size of the image, sent with Start; 0 if unknown
	// Listens is how much longer the device will be listening. It is 0 if the device listens
	// indefinitely.
	Listens time.Duration `json:"listens,omitempty"`
	// Quiet is the time since the last message of a device that sleeps between its messages. It is 0 for other devices.
	Quiet time.Duration `json:"quiet,omitempty"`
}

// Permit is a campaign's response to a PermitRequest. It either grants the request, dismisses the
// device from the campaign, or specifies how long to wait before asking again.
type Permit struct {
	Granted bool `json:"granted,omitempty"`
	// Number identifies the permit, and is copied to Progress.Permit when the permit is used. It is 0
	// for a permit that grants neither Slot nor Place, in which case Progress.Permit is unchanged.
	Number uint64 `json:"number,omitempty"`
	// Cell is the radio cell in which the transfer is counted. It is copied to Progress.Cell while the
	// device holds the transfer slot, unless the device reports a different cell.
	Cell string `json:"cell,omitempty"`

	Dismissal *Dismissal `json:"dismissal,omitempty"`

	// Wait is the delay before the next request. A device that wakes up again asks immediately.
	Wait time.Duration `json:"wait,omitempty"`
	Why  string        `json:"why,omitempty"` // a sentence that explains why the device must wait
}

// WhyPaused is the value of Permit.Why while the campaign is paused.
const WhyPaused = "The campaign is paused."
