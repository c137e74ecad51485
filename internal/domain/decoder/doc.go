// Package decoder implements the protocol between the server and external decoder services. The server
// sends a device's resource value as bytes, and the service responds with measurements, events, alarms
// and last known values.
//
//	Request.Append ─▶ POST …/decode, Sign ─▶ service ─▶ ParseAnswer ─▶ Answer
//
// No response can cause a panic. A response that cannot be stored completely results in an error that
// names the invalid field. The package performs no I/O and does not read the clock.
//
// The code in decoded*.go converts the data that a decoder script or the built-in meter decoder extracts from a
// payload into measurements, events, alarms and positions (docs/decoder-output.md).
//
//	a script's JSON ── Output.Script ─┐           ┌─▶ measurements, events, fixes
//	                                  ├─▶ Result ─┤
//	a meter's bytes ── Output.Meter ──┘           └─▶ State.Advance ─▶ alarms, readings for rules, last values
//
// The same payload always produces the same Result, so that repeated payloads can be recognized. The
// package reads no clock and performs no I/O.
package decoder
