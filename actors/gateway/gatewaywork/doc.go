// Package gatewaywork maintains the end devices behind one LwM2M gateway (object 25), as a kind of work.
//
// Each end device is an endpoint with records of its own in the gateway's shard, but it has no actor and no connection.
// The gateway's endpoint loads the end device and runs it inside its own events, so the writes of both form one batch.
// This package decides which end devices exist, which of them a value or a response belongs to, and which of them may
// send the next request. Package gateway defines the records, and docs/decisions/end-devices.md gives the reasons.
//
//	gateway's endpoint ── Work, DirectoryWork, Send ─▶ ┌─────────────┐ ── EndDevice ─▶ end device's endpoint
//	                   ◀─────────── Host ───────────── │ gatewaywork │ ◀─── Uplink ───
//	                                                   └─────────────┘
//
// The gateway's directory says which end device has which path prefix. A place is an index in that directory. When the
// gateway reports a change, the directory is outdated until the server has read /25 again. In the meantime, no request
// is sent to an end device, and the values of end devices wait in the store.
//
// The endpoint of every device may call the methods of Work. For a device that is not a gateway, they read nothing.
package gatewaywork
