// Package gateway decides which end device of an LwM2M gateway (object 25) has which prefix, and whose
// a value is that came before that was known.
//
// An end device is known by its Device ID. Its prefix is only where the gateway serves it for now, and
// can pass to another. So when a gateway reports a change, its [Directory] is outdated until /25 is read
// again. Meanwhile no request goes to an end device, and values wait in the store.
//
// The package has no clock and sends nothing. Its records are described in docs/formats/gateway.md.
package gateway
