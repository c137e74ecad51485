// Package campaigns runs bulk operations. A bulk operation is a durable job that creates one operation for each
// of many devices and counts the results. All jobs of a tenant are stored in one shard, called the tenant's
// home shard. For each device, a job also has a progress record, called a target, in that device's shard. The
// job's steps move each target through these states:
//
//	step of the job                            state of the target
//	  select ── by list, group or filter ────▶ PLANNED
//	  create ── at the configured rate ──────▶ PENDING, committed with the new operation
//	  count  ◀─ reread from the records ────── SUCCESSFUL, FAILED, REMOVED
//	  stop   ────────────────────────────────▶ SKIPPED
//
// The node that leads the home shard executes the job. Every step is safe to repeat, whether by the next
// leader or by two nodes at the same time: a target leaves the state PLANNED in the same commit that creates
// its operation, so each device gets exactly one operation. The devices are selected once, when the job is
// created. docs/formats/bulk-operations.md describes the records.
//
// The job record, the device selection and the workers are in node/service/campaigns/jobs. A job with a plan
// for rolling out in waves is a campaign, and the service delegates it to node/service/campaigns/driver.
package campaigns
