// Package decoding implements a shard's stored queue of values that are waiting to be decoded.
//
//	Room.Add ──▶ waiting ──call──▶ decoded: Room.Remove, in the batch that stores the results
//	               ▲  │ failed
//	               │  ├─▶ waiting again after a pause     Place.Failed
//	  Room.Retry ──┘  └─▶ dead letter, after the last retry or if the decoder rejects the value
//
// A value is added in the batch that acknowledges the device's message, and is stored in the device's
// shard. The package guarantees that a value is removed only when it has been decoded, or when it is a
// dead letter that is evicted to make room for a newer value. The limits for a device and a tenant hold back
// the next message. The package has no clock or goroutine; node/service/decoders calls the decoders.
package decoding
