// Package refusals records which devices a node has rejected, and why.
//
//	rejection ─▶ Book.Note ─▶ a log line, at most one per minute and cause
//	                      └▶ the last 100 entries, for unknown devices and for each tenant's devices
//
// A [Recorder] turns what the protocol layers report into such entries, and a [Collector] reads the lists of all nodes.
//
// The records exist only in memory. Beyond a few rejections per second, traffic from unknown devices
// costs no more than taking a lock, and it never uses more memory than the size limits of the lists
// allow.
//
// The code in tracer.go stores the message logs of devices whose messages are being recorded. It wraps a
// trace.Book for concurrent use. The logs exist only in the memory of the node that leads a device's
// shard and are not replicated, so they start empty after a leader change or a restart.
package refusals
