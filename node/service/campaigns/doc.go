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
// The job record, the device selection and the workers are in node/service/campaigns. A job with a plan
// for rolling out in waves is a campaign, and the service delegates it to node/service/campaigns.
//
// The code in driver*.go stores and runs campaigns, which roll out a change to many devices in waves. A campaign is a
// job (package jobs) with a plan (package campaign). It is stored in one shard, the tenant's home shard,
// whose leader runs it. Each device's progress is stored in that device's own shard.
//
// Three components run a campaign:
//
//   - [chores] selects the devices, enrolls them, and applies actions such as a stop to all of them.
//   - [judge] adds up the device counts of all shards, and decides whether to pause, open the next wave or
//     finish.
//   - rollout.Ledger permits devices to download and install, within the campaign's limits.
//
// Each device's state machine writes progress reports, which its shard merges into the campaign's device
// records, their index and their counts. docs/formats/campaigns.md describes the stored records.
//
// The code in job*.go contains the code that plain bulk operations (node/service/campaigns) and campaigns (package
// driver) share: the stored job record and its ID sequence, the selection of devices, the locks, and a
// worker for each unfinished job. The package itself sends nothing to devices.
//
// A tenant's jobs are all stored in one shard, the tenant's home shard. A target is a job's record of
// one device, and is stored in that device's shard. docs/formats/bulk-operations.md describes the
// records.
package campaigns
