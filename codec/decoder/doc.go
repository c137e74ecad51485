// Package decoder is what the server and decoder services say to each other:
// a value of a device goes out as bytes, and measurements, events, alarms and last values
// come back.
//
//	Request.Append ─▶ POST …/decode, Sign ─▶ service ─▶ ParseAnswer ─▶ Answer
//
// It promises that no answer makes it panic, and that one which cannot be stored as a whole
// is an error that names the place. It does no I/O and has no clock.
package decoder
