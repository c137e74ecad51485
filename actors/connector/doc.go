// Package connector is the connector device of a tenant as decisions and bytes: the
// commands that it takes, the jobs that they and files of registrations make, and what
// is told of them.
//
//	text ── Parse ──▶ Commands ─┐
//	                            ├─▶ Job ── Add(Outcome) ──▶ Job ── Show ──▶ operation
//	file ── its lines ──────────┘                     └──▶ rows of a CSV file of results
//
// It promises that a command that cannot be read names the place and what was expected
// there, that a job goes on from its record on another node as it would have here, and
// that no outcome quotes a value of a file, since it may be a key. It does no I/O and
// carries nothing out: that is node/service/connector.
package connector
