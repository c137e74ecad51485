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
package telemetry
