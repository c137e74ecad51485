// Package connector runs the commands and the bulk registration files that are sent to a tenant's connector device,
// the inventory entry that represents the server. Each command or file arrives as an operation, and becomes a job
// (actors/connector).
//
//	HTTP ── Upload ──▶ begin, piece…, commit ─┐   in the shard of the device
//	operation ── Submit ──────────────────────┴▶ job ── Run ──▶ lines, many at a time ──▶ Devices, over all nodes
//	                                              ▲                                            │
//	                                              └── outcomes, in order, after each step ◀────┘
//
// The leader of the connector device's shard runs the tenant's jobs one after the other. A new leader continues
// after the last stored outcome. Every line of a file gets an outcome, and a device that a job has registered is
// reported as created even if the node crashed in between. However long a file is, only one piece of it and the
// lines in progress are in memory.
package connector
