// Package devicetypes stores the device types of tenants, which the API calls device protocols. A device
// type consists of an object definition and of mappings that determine how the values of the object's
// resources are processed. Both are stored as definitions of node/core/system, so every node has a copy.
// Service.Set returns the form that endpoints use, which is rebuilt after each change.
//
//	deviceProtocol   3303/1.1       the object definition (docs/formats/protocols.md)
//	resourceMapping  3303/1.1/5700  the mapping of one resource
package devicetypes
