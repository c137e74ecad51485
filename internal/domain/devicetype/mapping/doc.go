// Package mapping converts the values that a device reports into measurements, events, alarms, changes
// to its managed object, decoder jobs and last known values. The conversion is defined by the tenant's
// device protocols (device types; see internal/domain/devicetype).
//
//	values of one message ─┐
//	Device: settings, ─────┼─ Map ─▶ Result
//	  protocols, last values
//	State: open alarms ────┘      └▶ State
//
// Read responses, notifications, Send requests and composite operations are all handled in the same
// way. No decoded message can cause a panic. Results are ordered by the device's timestamps, or by
// their position in the message if there are no timestamps. The package performs no I/O and does not
// read the clock.
package mapping
