// Package decoders turns the encoded payloads of devices into measurements and other data, with HTTP services,
// scripts and built-in decoders.
//
//	endpoint ── value, in the batch that acknowledges it ──▶ queue (actors/decoding)
//	leader of the shard: Run ── POST ──▶ service ──▶ endpoint.Decoded: recorded, and removed
//	                         └─ lane ──▶ worker ──▶ internal/domain/decoder ──▶ endpoint.DecodedInside: also kept
//
// The leader of a device's shard sends each value at least once, and uses the same ID for every attempt. A decoder
// that hangs does not delay other decoders, and no response uses more memory than [MaxAnswer]. Requests are sent
// only to addresses that the operator allows (node/core/outbound).
//
// # Definitions
//
// [Service] stores decoders as definitions in node/core/system. Their secrets are encrypted and are never shown.
//
// [ReadScript] and [ReadOutput] read a decoder's script and output settings from text as users save or paste it.
// They only normalize the character encoding and the line endings, and leave validation to the node.
package decoders
