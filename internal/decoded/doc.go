// Package decoded turns what a script or the built-in meter decoder finds in a payload into measurements,
// events, alarms and positions (docs/decoder-output.md).
//
//	a script's JSON ── Output.Script ─┐           ┌─▶ measurements, events, fixes
//	                                  ├─▶ Result ─┤
//	a meter's bytes ── Output.Meter ──┘           └─▶ State.Advance ─▶ alarms, readings for rules, last values
//
// The same payload always gives the same Result, so that a repeat can be told. The package has no clock and no I/O.
package decoded
