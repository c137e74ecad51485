package api

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"dormouse/codec/ids"
)

// DeviceDigest identifies a set of devices of any size. It does not depend on the order in which they are added, so shards
// and pages can be combined as they arrive. The zero value is the empty set.
type DeviceDigest struct {
	Count int64     `json:"count"`
	Sum   [4]uint64 `json:"sum"` // of the SHA-256 hashes of the IDs, word by word
}

// Add adds devices that are not in the set yet.
func (d *DeviceDigest) Add(devices ...ids.Object) {
	var encoded [8]byte
	for _, id := range devices {
		hash := sha256.Sum256(id.Append(encoded[:0]))
		for i := range d.Sum {
			d.Sum[i] += binary.BigEndian.Uint64(hash[8*i:])
		}
		d.Count++
	}
}

// Merge adds a set of other devices.
func (d *DeviceDigest) Merge(other DeviceDigest) {
	d.Count += other.Count
	for i := range d.Sum {
		d.Sum[i] += other.Sum[i]
	}
}

// String returns a short text that differs for different sets.
func (d DeviceDigest) String() string {
	hash := sha256.Sum256(fmt.Append(nil, d.Count, d.Sum))
	return hex.EncodeToString(hash[:12])
}

// Selection has the devices that a filter or a group selects when a [Plan] is made.
type Selection struct {
	Devices DeviceDigest
	// Shown is the number of devices that the plan reports. It is 0 if IsHidden is set.
	Shown int64
	// IsHidden is set if the sender may not know the number of devices.
	IsHidden bool
	// Err is the reason why the devices could not be determined. No token is accepted then.
	Err error
}

// NewSelection returns the selection for the outcome of a search.
func NewSelection(devices DeviceDigest, err error) *Selection {
	if err != nil {
		return &Selection{Err: err}
	}
	return &Selection{Devices: devices, Shown: devices.Count}
}

// ChangedSelection tells a user that consent was given for other devices than are selected now.
const ChangedSelection = "The selected devices are not the same as those that were shown. If the result of the filter changes all " +
	"the time, as it does for a state, put the devices into a group first, and select that group."

// tokenSuffix returns the end of the tokens for the selection, which may be nil.
func (s *Selection) tokenSuffix() string {
	switch {
	case s == nil:
		return ""
	case s.Err != nil:
		return "-unknown"
	}
	return "-" + s.Devices.String()
}

// refusal returns the error for a token that cannot be checked.
func (s *Selection) refusal() error {
	_, cause := Judge(s.Err)
	return Refuse(ErrConflict, "Nothing was done, because the selected devices could not be determined, and a confirmation covers "+
		"only the devices that were shown. %s", cause)
}
