// Package campaigns stores and runs the jobs that apply one change to many devices: bulk operations, which create
// an operation for each device at a fixed rate, and campaigns, which roll the change out in waves. The package
// itself sends nothing to devices.
//
// # Jobs
//
// Both kinds are stored as a [Job]. They share the [Store], the sequence of IDs, the selection of devices, the
// locks, and a [JobWorker] for each unfinished job. This code is in the files job*.go.
//
// All jobs of a tenant are stored in one shard, the tenant's home shard, whose leader runs them. For each device, a
// job also has a progress record, called a target, in that device's shard.
//
// # Bulk operations
//
// [Service] runs bulk operations and counts their results. The steps of the job move each target through these
// states:
//
//	step of the job                            state of the target
//	  select ── by list, group or filter ────▶ PLANNED
//	  create ── at the configured rate ──────▶ PENDING, committed with the new operation
//	  count  ◀─ reread from the records ────── SUCCESSFUL, FAILED, REMOVED
//	  stop   ────────────────────────────────▶ SKIPPED
//
// Every step is safe to repeat, whether by the next leader or by two nodes at the same time: a target leaves the
// state PLANNED in the same commit that creates its operation, so each device gets exactly one operation. The
// devices are selected once, when the job is created. docs/formats/bulk-operations.md describes the records.
//
// A bulk operation that a schedule has started is called a run. The file runs.go has the rules that apply to runs only.
//
// # Campaigns
//
// A campaign is a job with a [rollout.Plan]. Package rollout makes the decisions, the files driver*.go carry them
// out, and [Campaigns] serves the API. Three components run a campaign:
//
//   - chores selects the devices, enrolls them, and applies actions such as a stop to all of them.
//   - judge adds up the device counts of all shards, and decides whether to pause, open the next wave or finish.
//   - [rollout.Ledger] permits devices to download and install, within the campaign's limits.
//
// The judge recounts before a device is permitted to begin or install, and when somebody views the campaign. At
// other times it counts less often, so a campaign may pause up to a minute after the failure that reaches its limit.
// A transfer that moves to another radio cell is not interrupted, because many clients would lose the partial
// download. A cell can therefore exceed its limit.
//
// Each device's state machine writes progress reports, which its shard merges into the campaign's device records,
// their index and their counts. docs/formats/campaigns.md describes the stored records.
package campaigns
