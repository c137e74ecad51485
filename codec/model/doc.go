// Package model provides the definitions of LwM2M objects, by object ID and object version: their resources, data
// types, operations and units.
//
// Core is the built-in registry: the objects of the OMA and the common IPSO
// objects. Uploaded definitions (ReadDDF) are laid over it with With, which
// gives a new Registry: every Registry and Object is immutable and shared.
//
//	            Core() ──With(uploads)──▶ Registry
//	                                         │ Object(3303, 1.1)
//	generic decoding ◀── nil ────────────────┴──▶ Object ──Resource(5700)──▶ Float, R
//
// Versions of an object stand side by side; a version that is not known falls
// back to a known one of the same major number, never across.
//
// Names, numbers, types, ranges and units of the built-in objects are facts of
// the OMA registry (see NOTICE); their descriptions are empty. The data are
// made from facts/ by the program in generate/ (docs/formats/objects.md).
//
// # Tolerated errors in definitions
//
// Published definitions often deviate from the OMA schema, so ReadDDF accepts the following:
//
//   - An unknown or missing type or list of operations, which leaves the resource without one.
//   - A missing MultipleInstances or Mandatory, which means single-instance and optional.
//   - Other spellings of the schema's words, such as Yes, true, Read/Write, Int or Bool.
//   - An object, a resource or an element that appears twice with the same content.
//   - An entry with ObjectType="CommonResources" and an ObjectID, which is read as an object.
//   - A URN that names a different object or version. ObjectID and ObjectVersion take precedence.
//   - The version 0.0, and an object ID in the reserved range 1024 to 2047.
//   - A character outside the declared character set. The file is then read as UTF-8, or else as windows-1252.
package model

//go:generate go run ./generate -out objects.tsv facts/registry.json facts/33629.json
