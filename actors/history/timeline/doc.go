// Package timeline is the stored index that orders a shard's events, cleared alarms and lifecycle events by time.
// The records themselves are ordered by device, so a list for all devices could otherwise not stop after one page.
//
// The code that writes these records does not know the index. A [Writer] derives the index entries from each batch
// before the batch is proposed. Records from before format level 6 are indexed in the background, and [IsComplete]
// reports when that is done. From then on, every record has an entry. An entry may outlive its record, so a reader
// must look the record up with [Entry.ReadRecord]. docs/formats/list-indexes.md describes the keys.
package timeline
