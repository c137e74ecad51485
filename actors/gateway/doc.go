// Package gateway tracks which end device behind an LwM2M gateway (object 25) has which path prefix. It
// also attributes values that arrived while that assignment was unknown.
//
// An end device is identified by its Device ID. Its prefix is only the path under which the gateway
// currently serves it, and can be reassigned to another end device. So when a gateway reports a change,
// its [Directory] is outdated until the server reads /25 again. Until then, no requests are sent to its
// end devices, and incoming values wait in the store.
//
// The package reads no clock and sends no requests. docs/formats/gateway.md describes its records.
package gateway
