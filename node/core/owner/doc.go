// Package owner runs each change on the node that leads the affected shard. That node is called the
// shard's owner.
//
//	(*Fleet).Suspend ─▶ Method.Do ─▶ this node leads: run with a Here, which permits writes
//	                              └▶ another node leads: the same there, through Door.Serve
//
// A package declares a Method as a function of its service that takes a Here (a write handle for the
// shard) and a struct of arguments. The same struct is serialized as the request to another node. A
// single node runs the same code as a cluster node, and leads all shards. Background work, such as a
// cleanup sweep, is a Job, which a Runner calls for each shard that this node leads.
//
// The package guarantees the following:
//
//   - If another node rejects a call, the caller receives the same error as for a local rejection.
//   - A call with an unknown outcome is retried only if the method's Tries policy allows it. Otherwise
//     the caller receives api.ErrUnknown.
//   - While a shard has no leader, a call is retried for the duration Patience. After that, the caller
//     receives api.ErrBusy.
//   - A node never forwards another node's request. Instead, it responds with the probable leader.
//
// A caller may stop waiting while the shard is still running the caller's change. To avoid data races,
// a method must therefore return values from the shard only through Result, and must lock records with
// package keylock.
//
// A method may call other methods, but the calls must not form a cycle. For example, a change of
// credentials requests a claim on the identity, and the claim in turn only reads. Two methods that call
// each other do not compile, because their variables form an initialization cycle.
package owner
