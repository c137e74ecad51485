// Package fleet is the node behind its HTTP API: it shows devices, operations
// and values as the platform does, reads them from what is committed, and
// takes every change to the endpoint that it concerns.
//
// It promises that a change that was answered is durable, that lists are in
// the order of their IDs or of a query (objects) or of time (operations) with cursors that
// stay good, and that a list never holds more than a page of records in
// memory, a sorted one the keys of what comes before it, too. It decides nothing about devices: that is actors/endpoint.
//
// The code in observenow.go and observenow_silence.go starts newly configured automatic observations immediately on devices that are
// currently listening. Without it, the observations would start at each device's next check-in, which
// can be a day away for an always-on device. The package stores nothing, so after a change of leader
// the observations start at that check-in instead.
//
// It also gives listening devices the timer that notices their silence, if an older release has left them without one.
//
// The code in externalid.go is the external IDs of managed objects as shards keep them: each leads
// to at most one object of its tenant, over all shards.
//
//	shard of the name's hash    (tenant, type, ID) ─▶ object   the claim: nobody else gets it
//	shard of the object         object ─▶ (type, ID)           the object has the name
//
// The claim is written first and removed last. One whose object does not have the name
// leads nowhere: it keeps others away for TakeFor, in which its object may still get it,
// and is anybody's then. Both have the same stamp, so that whoever comes late removes
// nothing of another's.
//
// It makes records and reads them. Who writes them, and in which order, is node/service/fleet.
// The endpoint name of a device needs no record, and is not here.
package fleet
