// Package decoding is the queue of values that wait for decoders, as a shard keeps it.
//
//	Room.Add ──▶ waiting ──call──▶ answered: Room.Remove, in the batch of what came of it
//	               ▲  │ failed
//	               │  ├─▶ waiting, a pause later      Place.Failed
//	  Room.Retry ──┘  └─▶ dead letter, after the last pause, or where the decoder refuses it
//
// A value is added in the batch that acknowledges the device, and lies with its shard. It
// promises that a shard never has more for a device or a tenant than its bounds say, and that
// a value goes only when it was decoded, or when a dead letter gives way to a newer value.
// It has no clock and no goroutine, and calls nobody: that is node/decoders.
package decoding
