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
// Package internal/domain/devicetype/mapping applies them to values.
package devicetype
