// Package bulkops runs bulk operations: durable jobs that create one operation for each of
// many devices, and count what becomes of them.
//
//	job, in the tenant's home shard            targets, each in the shard of its device
//	  select ── list, group, filter ─────────▶ PLANNED
//	  create ── at the pace of the ramp ─────▶ PENDING, in the batch of the operation
//	  count  ◀─ from the records, each time ── SUCCESSFUL, FAILED, REMOVED
//	  stop   ────────────────────────────────▶ SKIPPED
//
// The node that leads the home shard drives a job. Every step may be repeated, by the next
// leader or by two nodes at once: a target leaves PLANNED in the same commit that creates its
// operation, so a device gets exactly one. The devices are those that the selection finds
// when the job is created. docs/formats/bulk-operations.md has the records.
//
// A campaign is a job with a plan (node/internal/campaigns/campaign), and its files begin with that word.
//
//	home shard                                 shard of a device
//	  chores: select, join, sweep ───────────▶ books: targets, their index and tally
//	  judge: stop rule, gate, end ◀── tally ──   ▲ reports
//	  ledger ──────────── permits ───────────▶ endpoint
//
// docs/formats/campaigns.md has its records.
package bulkops
