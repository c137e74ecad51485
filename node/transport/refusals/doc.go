// Package refusals records which devices a node has rejected, and why.
//
//	rejection ─▶ Book.Note ─▶ a log line, at most one per minute and cause
//	                      └▶ the last 100 entries, for unknown devices and for each tenant's devices
//
// The records exist only in memory. Beyond a few rejections per second, traffic from unknown devices
// costs no more than taking a lock, and it never uses more memory than the size limits of the lists
// allow.
package refusals
