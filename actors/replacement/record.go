// Package replacement describes how one device takes the place of another (docs/replacing-devices.md): what both
// devices store, the steps that change it, and its form in the API.
//
// The two devices usually belong to different shards, so a replacement consists of steps that can be repeated. The
// old device is changed first and last, and its [State] therefore shows an interruption:
//
//	replace: Retire (old) ─▶ TakeOver (new) ─▶ join the groups ─▶ Complete (old)
//	undo:    BeginUndo (old) ─▶ leave the groups ─▶ GiveBack (new) ─▶ Reinstate (old)
//
// The package has no clock and no I/O. Stored times are Unix milliseconds.
package replacement

import (
	"encoding/json"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// ErrReplaced rejects a request that only a device in service can carry out.
var ErrReplaced = errors.New("the device has been replaced")

// State says how far a replacement has progressed.
type State string

// These are the states of a replacement.
const (
	Unfinished State = "unfinished"
	Completed  State = "completed"
	Undoing    State = "undoing"
)

// Link names the other device of a replacement.
type Link struct {
	Device ids.Object `json:"device,omitempty"`
	// Created distinguishes that device from a later one with the same endpoint name, which gets the same ID.
	Created int64 `json:"created,omitempty"`
	At      int64 `json:"at"` // when the devices were exchanged
}

// Time returns when the devices were exchanged, or the zero time for the zero Link.
func (l Link) Time() time.Time {
	if l.At == 0 {
		return time.Time{}
	}
	return time.UnixMilli(l.At).UTC()
}

// Record is what a device stores about replacements (docs/formats/endpoint.md). A device in the middle of a chain has
// both parts, and most devices have neither.
type Record struct {
	Previous Takeover   `json:"previous,omitzero"`
	Next     Retirement `json:"next,omitzero"`
}

// Takeover links a new device to the device that it replaces, and holds what an undo must reverse.
type Takeover struct {
	Link
	Given  Details      `json:"given,omitempty"`  // the details that the replacement has changed
	Before Details      `json:"before,omitempty"` // their earlier values, if they had any
	Groups []ids.Object `json:"groups,omitempty"` // the groups to which the replacement adds the device
	// Line lets stored selections follow the replacement. It is written from format level 9 on.
	Line search.Predecessors `json:"line,omitempty"`
	// ProfileSince is the desired.Kept.Since of the profile that the device was given, or 0 if it got none.
	ProfileSince  int64  `json:"profileSince,omitempty"`
	ProfileBefore []byte `json:"profileBefore,omitempty"` // an encoded desired.Kept
}

// Retirement links an old device to the device that replaces it, and holds what an undo must reverse.
type Retirement struct {
	Link
	State        State  `json:"state,omitempty"`
	WasSuspended bool   `json:"wasSuspended,omitempty"`
	Profile      []byte `json:"profile,omitempty"` // an encoded desired.Kept
}

// IsReplaced reports whether another device has taken this device's place.
func (r Record) IsReplaced() bool { return r.Next.At != 0 }

// IsReplacement reports whether this device has taken another device's place.
func (r Record) IsReplacement() bool { return r.Previous.At != 0 }

// OnlyTimes returns a record that says nothing about other devices.
func (r Record) OnlyTimes() (times Record) {
	times.Previous.At = r.Previous.At
	times.Next.At = r.Next.At
	return times
}

// Append appends the stored form, which is empty for a nil record.
func (r *Record) Append(dst []byte) []byte {
	if r == nil {
		return dst
	}
	encoded, _ := json.Marshal(r) // the fields always encode
	return append(dst, encoded...)
}

// Parse reads what Append has written.
func Parse(stored []byte) (r Record, err error) {
	if len(stored) > 0 {
		err = json.Unmarshal(stored, &r)
	}
	return r, err
}

// Action is the kind of a Step.
type Action string

// These are the actions. Check changes nothing, and fails if TakeOver would fail.
const (
	Check     Action = "check"
	Retire    Action = "retire"
	TakeOver  Action = "takeOver"
	Complete  Action = "complete"
	BeginUndo Action = "beginUndo"
	GiveBack  Action = "giveBack"
	Reinstate Action = "reinstate"
)

// Step is one atomic change of one device (docs/formats/calls.md). Repeating it is harmless.
type Step struct {
	Action Action `json:"action"`
	Other  Link   `json:"other"`

	// StaysSuspended, if it is not nil, makes Complete and Reinstate overwrite Retirement.WasSuspended. Only a recovery sets
	// it, and therefore only from format level 8 on.
	StaysSuspended *bool `json:"staysSuspended,omitempty"`

	// The remaining fields hold what Check and TakeOver give to the new device.
	Details Details      `json:"details,omitempty"`
	Groups  []ids.Object `json:"groups,omitempty"`
	Profile []byte       `json:"profile,omitempty"` // an encoded desired.Kept

	Line search.Predecessors `json:"line,omitempty"`
}
