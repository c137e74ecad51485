// Package subscriptions pushes a tenant's changes to other servers (docs/data-out.md).
//
// A subscription is a definition in the system group, and a reader of the log of changes in every
// shard. The leader of a shard keeps its readers in step with the definitions, and delivers from
// its own store:
//
//	definition ─▶ entry (one for each node) ─▶ sender ─▶ target.Target
//	                                             │ schedule decides, with a lane for each led shard
//	                      feed.Log.Read ─────────┴─▶ feed.Log.SaveCursor, with dead letters
//
// The package promises:
//   - Each change that is committed after Create has returned is delivered at least once, becomes
//     a dead letter, or lies in a gap that is announced.
//   - A shard has one batch in flight, so first deliveries keep the order of the log.
//   - A failing target costs no memory: what it has not acknowledged is read from the log again.
//   - A stored secret goes only to the server for which it was entered.
//
// It does not fence an old leader, which can only send duplicates.
package subscriptions
