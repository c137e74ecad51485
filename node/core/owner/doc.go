// Package owner runs changes and background work on the node that leads the affected shard. That node is called the
// shard's owner.
//
//	(*Fleet).Suspend ─▶ Method.Do ─▶ this node leads: run with a Here, which permits writes
//	                              └▶ another node leads: the same there, through Door.Serve
//
// A package declares a [Method] as a function of its service that takes a [Here] (a write handle for the shard) and a
// struct of arguments. The same struct is serialized as the request to another node. A single node runs the same code
// as a cluster node, and leads all shards.
//
// A method may call other methods, but the calls must not form a cycle. For example, a change of credentials requests a
// claim on the identity, and the claim in turn only reads. Two methods that call each other do not compile, because
// their variables form an initialization cycle.
//
// # Guarantees
//
//   - If another node rejects a call, the caller receives the same error as for a local rejection.
//   - A call with an unknown outcome is retried only if the method's Tries policy allows it. Otherwise
//     the caller receives api.ErrUnknown.
//   - While a shard has no leader, a call is retried for the duration Patience. After that, the caller
//     receives api.ErrBusy.
//   - A node never forwards another node's request. Instead, it responds with the probable leader.
//
// # Results and locks
//
// A caller may stop waiting while the shard is still running the caller's change. To avoid data races, a method must
// therefore return values from the shard only through [Result], and must lock records with [KeyLocks].
//
// A change that reads a record, modifies it and commits it must hold the record's lock until the outcome of the commit
// is known, even if the caller has stopped waiting. Otherwise the next change would read the old record, and one change
// would overwrite the other. [KeyLocks.Lock] therefore returns a context that carries the lock. The methods that submit
// writes, [Here.Write] and [Here.Tell], hold the locks of their context until the write has finished. The key is
// unlocked only when the caller and all its writes are done.
//
// # Changing many items
//
// A request that changes many items passes them to [ChangeAll], together with the function that changes one item. The
// items thus share commits, while each of them gets the same checks and the same change log entries as a single change.
// The function usually calls a Method, so no node needs to know a method for many items. A node that runs many
// methods in a short time lets its store remember what they read.
//
// # Background work
//
// Background work is a [Job], which a [Runner] calls for each shard that this node leads.
//
// Work on the stored data is also paced: packing, expiry, thinning, sweeps, backups and the scrub. A [Task] is one kind
// of such work, and a pass is one run of a task over one shard. [Door.NewMaintenance] schedules the passes. A pass is
// an ordinary loop that calls [Pause] or [Checkpoint] after each step of a few milliseconds. Checkpoint also stores how
// far the pass has come, so that the shard's next leader continues from there.
//
// A pass travels in the context. With any other context, the same code runs without pauses from the beginning, as is
// wanted when a user waits for it.
//
// # Giving way to devices
//
// A node has one [Pacer]. It watches how long the devices' messages wait for their commits, and the [Pressure] in the
// loops' queues. Traffic that is served in time slows nothing down. Otherwise, passes rest longer between their steps,
// according to their [WorkClass], and ChangeAll changes fewer items at once. A job therefore needs no limit of its own: it
// reads within [Pacer.Run], on as many goroutines as it likes, each with its own pass, and it writes through ChangeAll.
package owner
