// Package telemetry lets the API read and change the measurements, events and alarms of a tenant, across all
// shards.
//
// To read a list, the service asks the leader of each shard for its part, and merges the parts in time order.
// To make a change, it hands the write to the device's state machine (its endpoint) at the shard's leader. A
// managed object that is not an LwM2M device has no endpoint, so its writes run directly on the shard's
// goroutine.
//
// Package actors/history defines how the data is stored. Package actors/endpoint turns the values that a
// device reports into such data, and commits the data before it acknowledges the values.
//
// The code in losses_mappings.go and losses_service.go notifies tenants when the server has dropped their work or lost their data. It creates
// events and alarms on the tenant's connector device (the inventory entry that represents the server). It
// never drops any work itself.
//
// Code that drops work stores a record of the loss, a [dropped.Note]. This package turns each note into an
// event and then deletes the note. If the node crashes between these two steps, the event is repeated.
//
// The package also notifies tenants when their devices' values are no longer recorded because of a change by
// the management tenant.
//
// The code in newest_head.go and newest_index.go keeps an in-memory index of the keys of the newest measurements, for each tenant in each
// shard. The store orders measurements by device, so finding the newest ones there would need one seek per
// device.
//
// The list of keys for one tenant in one shard is called a head. The first query, or [Index.Prepare], fills
// it with one scan over the devices. After that, each commit adds the keys of its measurements, and the
// oldest keys are dropped.
//
// [Index.Keys] returns a snapshot of a head together with a lower limit, the floor. The snapshot has the key
// of every measurement that is newer than the floor and was committed before the call. It may also have keys
// of deleted measurements, so the index does not need to know about deletions, moves or retention. The index
// stores nothing on disk.
//
// The code in readahead_index.go and readahead_stretch.go remembers which measurements come next in a list of all devices' measurements. The store orders
// measurements by device, so finding the next ones in time takes a scan over all devices. With this package, one
// scan serves many pages.
//
// The keys that a scan has found are called a stretch. Every commit adds the keys of its measurements to the stretches
// in which they lie, so a stretch never lacks a measurement. A stretch may have keys of measurements that have been
// deleted or moved, or that do not match its filter. The caller must therefore read and check each measurement.
package telemetry
