// Package telemetry lets the API read and change the measurements, events and alarms of a tenant, across all
// shards.
//
// To read a list, [Service] asks the leader of each shard for its part, and merges the parts in time order. To make
// a change, it hands the write to the device's state machine (its endpoint) at the shard's leader. A managed object
// that is not an LwM2M device has no endpoint, so its writes run directly on the shard's goroutine.
//
// Package actors/history defines how the data is stored. Package actors/endpoint turns the values that a device
// reports into such data, and commits the data before it acknowledges the values.
//
// # Listing the measurements of all devices
//
// The store orders measurements by device, so listing them in time order takes a scan over all devices. Two indexes
// avoid most of these scans. Both are only in memory, and each commit adds the keys of its measurements to them.
// They may still have the keys of measurements that were deleted or moved, or have expired, so the caller must read
// and check each measurement.
//
// [HeadIndex] has the keys of the oldest and of the newest measurements. Each of these two lists, for one tenant in one
// shard, is called a head. The first query, or [HeadIndex.Prepare], fills it with one scan, and its last keys are
// dropped as new ones arrive. [HeadIndex.Keys] returns a snapshot of a head together with its end. The snapshot has the
// key of every measurement that comes before the end and was committed before the call. The index also has the distinct
// shapes of each shard, so that a filter that matches none of them needs no scan.
//
// [ReadAheadIndex] remembers which measurements come next in a list, so that one scan serves many pages, or many
// requests for the same page. The keys that a scan has found are called a stretch. A stretch never lacks a measurement,
// but may have keys that do not match its filter.
//
// # Listing open alarms
//
// The store also orders open alarms by device. The first list or summary of a tenant's open alarms therefore builds a
// table in each shard's memory, with a row of 56 bytes for each alarm, in time order. Commits note which sources have
// changed, and the next request reads only those sources and the alarms that it returns. A table that is not used for ten
// minutes is dropped.
//
// # Reading many devices
//
// Exports, summaries, consumption and charts need neither index. They share one reader of a shard (shardreader.go), which
// follows the order of the store, and decodes each record once. Its cost for a device does not depend on the size of the
// fleet.
//
// An export must turn that order into the order by time. It asks all shards concurrently for runs, each of which has the
// sorted measurements or summaries of some consecutive devices. It keeps the runs in a spool, which overflows into a
// temporary file, and then merges them. If they exceed the spool or the disk, the export divides its range into windows of
// time, and reads the devices once for each window.
//
// # Reporting losses
//
// [Losses] notifies tenants when the server has dropped their work or lost their data. It creates events and alarms
// on the tenant's connector device (the inventory entry that represents the server), and never drops any work
// itself.
//
// Code that drops work stores a record of the loss, a [dropped.Note]. Losses turns each note into an event and then
// deletes the note. If the node crashes between these two steps, the event is repeated. Losses also notifies
// tenants when their devices' values are no longer recorded because of a change by the management tenant.
package telemetry
