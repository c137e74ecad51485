// Package refusals keeps a node's in-memory records for troubleshooting devices: which devices it has rejected and why,
// and the logs of their messages.
//
// # Rejections
//
//	rejection ─▶ Book.Note ─▶ a log line, at most one per minute and cause
//	                      └▶ the last 100 entries, for unknown devices and for each tenant's devices
//
// A [Recorder] turns what the protocol layers report into such entries, and a [Collector] reads the lists of all nodes.
//
// Beyond a few rejections per second, traffic from unknown devices costs a [Book] no more than taking a lock. A Book
// never uses more memory than the size limits of its lists allow.
//
// # Message logs
//
// A [Tracer] stores the logs of the devices whose messages are being recorded. It wraps a trace.Book for concurrent
// use. The logs exist only on the node that leads a device's shard and are not replicated, so they start empty after a
// leader change or a restart.
package refusals
