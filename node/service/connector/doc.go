// Package connector is the connector device of each tenant at work: it takes commands and
// files of registrations as operations, and carries them out.
//
//	HTTP ── Upload ──▶ begin, piece…, commit ─┐   in the shard of the device
//	operation ── Submit ──────────────────────┴▶ job ── Run ──▶ lines, many at a time ──▶ Devices, over all nodes
//	                                              ▲                                            │
//	                                              └── outcomes, in order, with every second ◀──┘
//
// Jobs of a tenant are done one after the other, by whoever leads the shard of its
// connector device; the next leader goes on behind the last outcome that is kept. It
// promises an outcome for each line, that a device which a job registered is told as
// created though the node died meanwhile, and memory for one piece of a file and for what
// is under way, however long the file is. What jobs are is actors/connector.
package connector
