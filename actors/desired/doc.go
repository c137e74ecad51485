// Package desired decides how the server reacts when the settings of a device drift from the profile
// that the device is supposed to keep.
//
//	          another value                  the third strike
//	same ─────────────────────▶ drifted ─────────────────────▶ givenUp
//	  ▲ ◀── repair: write, read back ──┘
//	  └── unknown: a value was not seen yet
//
// A strike is a failed repair attempt. A write counts as a strike if the device rejects it, returns a
// different value when it is read back, loses another value of the profile as a result, or drifts again
// within a week. Strikes are reset after a week without drift. So a device receives at most three
// writes without such a week, and never two within a day.
//
// The server reads each object instance of the profile once, and reads a resource separately if the response omits
// it. It ignores buffered readings from before the last write. Writing one setting can reset another, so a repair is
// followed by a Read of the other settings, and the state is unknown until they arrive. A write without a response
// is not issued again: a Read shows whether it took effect. Each shard repairs about one device per second.
//
// A Rollout applies a profile to a device on behalf of a campaign. The server may keep enforcing the
// profile afterwards.
//
// The package reads no clock and sends no requests. The device's endpoint reports the values that it
// sees, and sends the requests. docs/formats/desired.md describes the stored record.
package desired
