// Package decoder implements the protocol between the server and external decoder services. The server
// sends a device's resource value as bytes, and the service responds with measurements, events, alarms
// and last known values.
//
//	Request.Append ─▶ POST …/decode, Sign ─▶ service ─▶ ParseAnswer ─▶ Answer
//
// No response can cause a panic. A response that cannot be stored completely results in an error that
// names the invalid field. The package performs no I/O and does not read the clock.
package decoder
