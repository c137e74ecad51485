// Package decoders has values of devices decoded by services, scripts and built-in decoders, and records the results.
//
//	endpoint ── value, in the batch that acknowledges it ──▶ queue (actors/decoding)
//	leader of the shard: Run ── POST ──▶ service ──▶ endpoint.Decoded: recorded, and removed
//	                         └─ lane ──▶ worker ──▶ internal/decoded ──▶ endpoint.DecodedInside: also kept
//
// The leader of a device's shard sends each value at least once, with the same ID each time.
// A decoder that hangs delays no other, and no answer takes more memory than MaxAnswer. Calls
// go only to addresses that the operator allows (node/internal/outbound).
//
// Decoders are definitions of node/system. Their secrets are encrypted, and never shown.
package decoders
