// Package devicetypes stores the device types of tenants, which determine how the values that devices report are
// processed. The API calls them device protocols.
//
// A device type consists of an object definition and of mappings for the object's resources. Both are stored as
// definitions of node/core/system, so every node has a copy. [Service.Set] returns the form that endpoints use,
// which is rebuilt after each change.
//
//	deviceProtocol   3303/1.1       the object definition (docs/formats/protocols.md)
//	resourceMapping  3303/1.1/5700  the mapping of one resource
//
// [Upkeep] runs the periodic work for the device types of all tenants, on the leader of the system group.
//
// # Suggested mappings
//
// [SuggestResources] and [SuggestMapping] propose mappings for an LwM2M object, based only on the object's
// definition. They decide which resources are worth charting, what their measurement series are called, and where
// their unit comes from. [Recorder] is the API that stores such mappings.
//
// # Definition files
//
// A [DDFCollection] gathers LwM2M object definition files (DDF) from folders and ZIP files. It takes every file
// whose name ends in .xml, at any depth, except hidden files and macOS metadata. It does not parse the files, and
// writes nothing to disk.
package devicetypes
