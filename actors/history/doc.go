// Package history stores and reads the data that devices report: measurements, events and alarms. The data is kept in
// the device's shard, and is written in the batch that acknowledges the device's message.
//
//	Recorder   writes one device's data; its Mark is stored with the device's contact record, so
//	           that a measurement like the previous one is written without any read
//	Place      reads one device's data in order of time
//	Reader     reads the measurements of many devices in decoded batches
//	Packer     compacts the measurements of past time buckets, and removes expired data
//	Transfer   moves a device's data to its new tenant, step by step
//
// Keys and encodings are defined by codec/series and docs/formats/series.md. The package has no clock or goroutine. The
// caller must ensure that a device has only one [Recorder] at a time.
//
// # Records
//
// A measurement is first stored as a "row" of its own, and later packed with others into a "chunk". Its type and series
// names form its "shape", which is stored once and referred to by number. Events and cleared alarms are "reports". A
// key consists of a time in milliseconds and a sequence number n within that millisecond.
//
// Data that carries the device's own timestamp is stored only once even if it is sent again, whereas data without such
// a timestamp always counts as new. Measurements with the same time keep their order.
//
// # The timeline
//
// The timeline is the stored index that orders a shard's events, cleared alarms and lifecycle events by time. The
// records themselves are ordered by device, so a list for all devices could otherwise not stop after one page.
//
// The code that writes these records does not know the index. A [TimelineWriter] derives the index entries from each
// batch before the batch is proposed. Records from before format level 6 are indexed in the background, and
// [IsTimelineComplete] reports when that is done. In a new shard, the index is complete from the first record on. In a
// complete index, every record has an entry. An entry may outlive its record, so a reader must look the record up with
// [TimelineEntry.ReadRecord]. docs/formats/list-indexes.md describes the keys.
package history
