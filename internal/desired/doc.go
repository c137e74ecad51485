// Package desired decides what happens when a device drifts from the profile that it keeps.
//
//	          another value                  the third strike
//	same ─────────────────────▶ drifted ─────────────────────▶ givenUp
//	  ▲ ◀── repair: write, read back ──┘
//	  └── unknown: a value was not seen yet
//
// A write earns a strike if the device refuses it, reads another value back, loses another kept
// value by it, or drifts again within a week. So a device gets at most three writes without a week
// of peace, and never two within a day.
//
// A Rollout is how a campaign gives a profile to a device, which may keep it afterwards.
//
// The package reads no clock and asks no device. The endpoint tells it what it sees, and makes the
// requests. docs/formats/desired.md has the record.
package desired
