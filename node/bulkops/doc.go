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
// The record, the selection and the workers are in node/internal/campaigns/jobs. A job with a plan is a
// campaign, which the service hands to node/internal/campaigns/driver.
package bulkops
