package campaign

import (
	"time"

	"dormouse/codec/ids"
)

// Traits are what failed devices may share. Each is the value of a filter word, "" where it is
// not known.
type Traits struct {
	Hardware string `json:"hw,omitempty"`
	Revision string `json:"hwrev,omitempty"` // of the hardware, /3/0/18
	Firmware string `json:"fw,omitempty"`
	Type     string `json:"type,omitempty"`
	Cell     string `json:"cell,omitempty"`
}

// Facts are what the inventory knows of a device now.
type Facts struct {
	ID ids.Object `json:"id"`
	Traits

	LwM2M        bool `json:"lwm2m,omitempty"`        // it has an endpoint; others cannot wait for a permit
	EndDevice    bool `json:"endDevice,omitempty"`    // it is behind a gateway
	Unread       bool `json:"unread,omitempty"`       // its model and other basics are still to be read for the first time
	NoFirmware   bool `json:"noFirmware,omitempty"`   // it has registered without object 5, or its updates are switched off
	SelfInstalls bool `json:"selfInstalls,omitempty"` // by /5/0/14

	Absent   bool          `json:"absent,omitempty"`   // late, lost, suspended or never seen
	Next     time.Time     `json:"next,omitzero"`      // its next check-in; zero: it listens now, or is Absent
	Interval time.Duration `json:"interval,omitempty"` // between two check-ins; 0: it always listens
	Zone     string        `json:"zone,omitempty"`     // /3/0/15
	Offset   string        `json:"offset,omitempty"`   // /3/0/14

	// Lacks is an instance of the plan's profile that the device has not registered, such as "/3303/1".
	Lacks string `json:"lacks,omitempty"`
	// RetriedBy is the origin, or another retry of it, that has the device. Only a lookup knows it.
	RetriedBy int64 `json:"-"`
	// Misses has, for each search that was asked about, the first word that the device does not
	// meet, as it is typed. It is "" where the device meets all.
	Misses []string `json:"misses,omitempty"`
}
