// Package images provides the content of firmware packages to firmware updates.
//
//	URL of a file ───── hold ─────┐
//	foreign URL ── fetch, store ──┴▶ parts in one shard ─▶ cache on disk ─▶ pages in memory
//
// An image never changes and is the same on every node. A hold keeps the image stored for as long as an
// update or a bulk operation needs it, even if its file is replaced or deleted. There are no reference
// counts. Instead, the leader of a shard checks all updates before it ends a hold (sweep.go).
//
// The package does not communicate with devices. That is done by node/transport/download and by the endpoints.
package images
