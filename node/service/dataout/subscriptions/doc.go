// Package subscriptions runs the subscriptions that forward a tenant's changes to external servers, such as
// webhooks and MQTT brokers (docs/data-out.md).
//
// # Delivery
//
// A subscription consists of a definition in the system group (the Raft group that all nodes hold), and a reader of
// the change log in every shard. The leader of a shard keeps the shard's readers consistent with the definitions,
// and delivers messages from its local store:
//
//	definition ─▶ entry (one for each node) ─▶ sender ─▶ target.Target
//	                                             │ schedule decides, with a lane for each led shard
//	                      feed.Log.Read ─────────┴─▶ feed.Log.SaveCursor, with dead letters
//
// A subscription with a filter, a selection or attributes gets its messages from a router, which reads a shard's log once for
// all such subscriptions of the tenant.
//
// [Service] gives these guarantees:
//
//   - Every change that is committed after Create has returned is delivered at least once, is stored as a dead
//     letter, or falls into a gap that is reported.
//   - Each shard has at most one batch in flight, so messages are first delivered in log order.
//   - A failing target uses little memory, because unacknowledged messages are read from the log again.
//   - A stored secret is sent only to the server for which it was entered.
//
// The size of a batch adapts to a slow target, so that the target needs about a second for it. Kafka and PostgreSQL
// always receive full batches, and a webhook receives as many messages as its batch option allows.
//
// A former leader is not fenced, because the worst that such a node can do is send duplicates.
//
// # Commands from an MQTT broker
//
// A subscription can also receive commands from its broker, which a [CommandSubmitter] converts into device
// operations. Each command is passed to the regular API handler and authorized by an API token, so that token's
// permissions and the tenant's quotas apply. The command's requestId serves as the Idempotency-Key, so a command
// that the broker delivers twice runs only once. Commands are queued by the broker, not by the node.
package subscriptions
