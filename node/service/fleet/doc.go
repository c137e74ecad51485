// Package fleet implements the inventory and device control behind the HTTP API: it lists, searches and changes a
// tenant's devices, other managed objects and operations.
//
// [Fleet] reads committed records and presents them as Cumulocity IoT does. It passes every change of a device to
// that device's endpoint (actors/endpoint), which makes all decisions about the device. It gives these guarantees:
//
//   - A change is durable before it is confirmed.
//   - Objects are listed in the order of their IDs or of the query, and operations in the order of time. Cursors
//     stay valid.
//   - A list holds at most one page of records in memory. A sorted list also holds the keys of the records before
//     that page.
//
// Firmware and software are in node/service/updates, and the rotation of keys is in node/service/devicekeys. The Fleet
// asks both about each new operation, and implements the interfaces in which they declare what they need of it.
//
// # External IDs
//
// An external ID ([Name]) leads to at most one managed object of its tenant, across all shards. A device's endpoint
// name needs no record. Every other external ID has two:
//
//	shard of the name's hash    (tenant, type, ID) ─▶ object   the claim: nobody else gets it
//	shard of the object         object ─▶ (type, ID)           the object has the name
//
// The claim is written first and removed last. A claim whose object does not have the name leads nowhere. It
// reserves the name for [TakeNameFor], during which the object may still get it, and then any object may take the
// name. Both records carry the same stamp, so that a delayed removal cannot delete the records of a later owner.
//
// # Starting observations at once
//
// [ObserveNow] starts newly configured automatic observations on devices that are currently listening. Without it,
// the observations would start at each device's next check-in, which can be a day away for an always-on device. It
// stores nothing, so after a change of leader the observations start at that check-in instead.
//
// It also gives listening devices the timer that notices their silence, if an older release has left them without
// one.
package fleet
