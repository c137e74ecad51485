// Package decoder defines the input and output of payload decoders, which turn a device's bytes into measurements,
// events and alarms. The package performs no I/O and does not read the clock.
//
// # External services
//
// The server sends a device's resource value to a decoder service as bytes, and the service responds with measurements,
// events, alarms and last known values.
//
//	Request.Append ─▶ POST …/decode, Sign ─▶ service ─▶ ParseAnswer ─▶ Answer
//
// No response can cause a panic. If a response cannot be stored completely, [ParseAnswer] returns an error that names
// the invalid field.
//
// # Scripts and the built-in meter decoder
//
// An [Output] converts the data that a decoder script or the built-in meter decoder extracts from a payload into
// measurements, events, alarms and positions (docs/decoders.md).
//
//	a script's JSON ── Output.Script ─┐           ┌─▶ measurements, events, fixes
//	                                  ├─▶ Result ─┤
//	a meter's bytes ── Output.Meter ──┘           └─▶ State.Advance ─▶ alarms, readings for rules, last values
//
// The same payload always produces the same [Result], so that repeated payloads can be recognized.
package decoder
