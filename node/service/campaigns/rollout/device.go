package rollout

import (
	"time"

	"dormouse/codec/ids"
)

// Traits are the device properties that a campaign compares to find out what its failed devices have in
// common. Each field holds the value of a search keyword such as hw:, or "" if the value is unknown.
type Traits struct {
	Hardware string `json:"hw,omitempty"`
	Revision string `json:"hwrev,omitempty"` // the hardware revision, /3/0/18
	Firmware string `json:"fw,omitempty"`
	Type     string `json:"type,omitempty"`
	Cell     string `json:"cell,omitempty"`
}

// ReplacedReason says why a campaign or a bulk operation has skipped a replaced device.
const ReplacedReason = "The device has been replaced."

// SparedReason begins the sentence that says why a campaign or a bulk operation has skipped a device with an unknown fact.
const SparedReason = "The device was spared, because it has not reported a fact that an exclusion tests"

// Facts holds the current inventory data about one device that a campaign needs to select, schedule and
// forecast the device.
type Facts struct {
	ID ids.Object `json:"id"`
	Traits

	LwM2M        bool `json:"lwm2m,omitempty"`        // it is an LwM2M device; other devices cannot wait for a permit
	EndDevice    bool `json:"endDevice,omitempty"`    // the device is behind a gateway
	Replaced     bool `json:"replaced,omitempty"`     // another device has taken its place
	Unread       bool `json:"unread,omitempty"`       // its model and other basic resources have never been read
	NoFirmware   bool `json:"noFirmware,omitempty"`   // it registered without object 5, or its updates are disabled
	SelfInstalls bool `json:"selfInstalls,omitempty"` // it installs without being told to, according to /5/0/14

	Absent   bool          `json:"absent,omitempty"`   // late, lost, suspended or never seen
	Next     time.Time     `json:"next,omitzero"`      // the next expected check-in; zero if it is listening now or is Absent
	Interval time.Duration `json:"interval,omitempty"` // the time between check-ins; 0 if it is always listening
	Zone     string        `json:"zone,omitempty"`     // /3/0/15
	Offset   string        `json:"offset,omitempty"`   // /3/0/14

	// Lacks is the path of an object instance that the plan's profile needs but that the device has not
	// registered, such as "/3303/1". It is empty if no instance is missing.
	Lacks string `json:"lacks,omitempty"`
	// RetriedBy is the ID of a related campaign (the origin, or another retry of the origin) in which
	// the device has succeeded or may still succeed. It is set only during a device lookup.
	RetriedBy int64 `json:"-"`
	// Predecessors is the device's line. FollowsExclusion is true if one of these devices was excluded by its ID.
	Predecessors     []ids.Object `json:"-"`
	FollowsExclusion bool         `json:"-"`
	// Misses has one entry for each search that the caller asked about. The entry is the first search
	// term that the device does not match, as the user typed it, or "" if the device matches the whole
	// search.
	Misses []string `json:"misses,omitempty"`
	// Doubt is the first term of those searches that spares the device because one of its facts is unknown.
	Doubt string `json:"doubt,omitempty"`
}
