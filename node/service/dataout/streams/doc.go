// Package streams delivers a tenant's changes to clients that connect to any node to receive them. It implements
// three protocols: server-sent events, and the realtime notifications and Notifications 2.0 of Cumulocity IoT.
//
//	feed.Log ─▶ recent pages, shared ─▶ Follower, one for each client ─▶ protocol
//
// A [Follower] returns every change after its position, and keeps the changes of each shard in order. It holds only
// one page of the log at a time, so the backlog of a slow client stays on disk rather than in memory. A [Hub]
// limits the number of clients, and disconnects a client when its login ends. It also holds the leases that make
// the shards log the changes that live clients need. Server-sent events (sse.go) need nothing more than these two
// types.
//
// # Realtime notifications
//
// [Realtime] implements Bayeux 1.0 over long polling or WebSocket.
//
// A session is a single record in a shard, which holds its user, its channels and its position in the change log.
// Any node can therefore serve any request of a session, and sessions survive restarts. The position is committed
// before messages are sent. Because Bayeux has no acknowledgements, a client loses the messages that were in
// transit when its connection broke, but no others.
//
// # Notifications 2.0
//
// [Notifications] implements subscriptions, tokens, and WebSocket consumers that acknowledge each message.
//
// Subscriptions and subscribers are stored as definitions in the system group, the Raft group that all nodes hold.
// A subscriber is created by its first connection, and has a reader in feed.Log whose cursors advance with its
// acknowledgements. At whichever node it connects, it therefore receives every change at least once, and the
// changes of each source in order.
package streams
