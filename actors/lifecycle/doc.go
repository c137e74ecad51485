// Package lifecycle defines the events that record when a device registers, leaves, or receives its server accounts by
// bootstrap.
//
//	class e: endpoint(8) ring(1) place(1) → event
//
// Each device has a ring of the newest Places events for each part of the server, so
// that a device that asks for its bootstrap again and again does not wash away when it
// registered. Whoever writes one counts them, in a record that is written anyway, and
// writes it in the batch of what it tells of. It promises no more than that, reads
// nothing, and has no clock.
//
// The record is described in docs/formats/lifecycle.md.
package lifecycle
