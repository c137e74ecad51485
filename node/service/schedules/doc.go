// Package schedules runs recurring commands. A schedule starts an ordinary bulk operation, which is called a run, at the
// times that a cron expression names.
//
// The definition of a schedule is stored in the system group. Its progress and the outcomes of its runs are stored in the
// tenant's home shard, beside the bulk operations. The leader of that shard starts the runs, and creates each bulk
// operation in the same commit that moves the progress past the run's time. A run therefore starts at most once, whatever
// fails and whichever nodes believe that they lead.
//
// The types calendar and progress make the decisions, and use no clock and no I/O. Package node/service/campaigns ends the
// commands of earlier runs, and deletes old runs. docs/formats/schedules.md describes the records.
package schedules
