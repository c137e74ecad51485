// Package connector defines the commands, jobs and reports of a tenant's connector device, which is the inventory entry
// that represents the server. The jobs result from its commands and from imported files of devices.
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
