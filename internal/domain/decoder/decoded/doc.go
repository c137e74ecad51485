// Package decoded converts the data that a decoder script or the built-in meter decoder extracts from a
// payload into measurements, events, alarms and positions (docs/decoder-output.md).
//
//	a script's JSON ── Output.Script ─┐           ┌─▶ measurements, events, fixes
//	                                  ├─▶ Result ─┤
//	a meter's bytes ── Output.Meter ──┘           └─▶ State.Advance ─▶ alarms, readings for rules, last values
//
// The same payload always produces the same Result, so that repeated payloads can be recognized. The
// package reads no clock and performs no I/O.
package decoded
