// Package devicetypes stores the device types of tenants, which the API calls device protocols. A device
// type consists of an object definition and of mappings that determine how the values of the object's
// resources are processed. Both are stored as definitions of node/core/system, so every node has a copy.
// Service.Set returns the form that endpoints use, which is rebuilt after each change.
//
//	deviceProtocol   3303/1.1       the object definition (docs/formats/protocols.md)
//	resourceMapping  3303/1.1/5700  the mapping of one resource
//
// The code in suggest*.go proposes mappings for an LwM2M object, based only on the object's definition. It
// decides which resources are worth charting, what their measurement series are called, and where their
// unit comes from. It also declares the API paths and JSON types for storing such mappings, but stores
// nothing itself.
//
// The code in ddffiles.go collects LwM2M object definition files (DDF) from folders and ZIP files.
//
// It collects every file whose name ends in .xml, at any depth, except hidden files and macOS metadata.
// It does not parse the files, and writes nothing to disk.
package devicetypes
