// Package signposts sweeps the routing entries (signposts) that no device uses any more. An endpoint removes its own
// entries, but nobody waits for that, so an entry stays behind if a node fails or is overloaded at that moment.
//
// An entry and its device usually belong to different shards, and the device can return to an address at any time. The
// sweep therefore removes an entry in three steps:
//
//  1. The entry's shard starts to watch for requests to set the entry.
//  2. The device's shard commits a write, and then checks the device's records. They now include every event that
//     asked for the entry before step 1, because an event hands over its batch before it asks for an entry.
//  3. The entry's shard removes the entry, unless it has been asked to set the entry since step 1.
package signposts
