// Package devicetype defines device types, and applies them to the values that devices report.
//
// A device type, which the API calls a device protocol ([Protocol]), consists of an LwM2M object's definition and, for
// each resource, a [Mapping] that specifies how to process its values. The package parses, validates and compares
// device types. It performs no I/O and does not read the clock.
//
//	definition  the object's ID, version and resources, read from a definition file (codec/model)
//	mapping     resource ID → measurement, alarm, event, actions and rules, edited by users as JSON
//	set         a tenant's effective protocols: its own override those of the management tenant,
//	            which override the built-in ones; several versions of an object can coexist
//
// Definitions and mappings are stored separately (docs/formats/protocols.md), so that a mapping survives the upload of
// a new definition.
//
// # Mapping values
//
// [Map] converts the values that a device reports into measurements, events, alarms, changes to its managed object,
// decoder jobs and last known values, as the tenant's [Set] specifies.
//
//	values of one message ─────┐
//	Device: settings, ─────────┼─ Map ─▶ MappingResult
//	  protocols, last values   │      └▶ MappingState
//	MappingState: open alarms ─┘
//
// Read responses, notifications, Send requests and composite operations are all handled in the same way. No decoded
// message can cause a panic. Results are ordered by the device's timestamps, or by their position in the message if
// there are no timestamps.
package devicetype
