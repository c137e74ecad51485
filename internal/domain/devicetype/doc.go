// Package devicetype manages device protocols, which the manual calls device types. A device protocol
// consists of an LwM2M object's definition and, for each resource, a mapping that specifies how to
// process the values that devices send.
//
//	definition  the object's ID, version and resources, read from a definition file (codec/model)
//	mapping     resource ID → measurement, alarm, event, actions and rules, edited by users as JSON
//	set         a tenant's effective protocols: its own override those of the management tenant,
//	            which override the built-in ones; several versions of an object can coexist
//
// Definitions and mappings are stored separately (docs/formats/protocols.md), so that a mapping
// survives the upload of a new definition. This package parses, validates and compares protocols.
// Package internal/domain/devicetype applies them to values.
//
// The code in mapping*.go converts the values that a device reports into measurements, events, alarms, changes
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
package devicetype
