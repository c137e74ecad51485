// Package recovery brings deleted devices back from a backup into the running cluster.
//
// The backup and its seal key stay with the command. A [Source] reads the records of the selected devices directly from the
// backup's chunks, and a [Job] sends them to the cluster in batches, each with two requests:
//
//	Request ─▶ each device in one commit, marked as unfinished ─▶ its groups, relations and external IDs
//	history ─▶ its measurements, events and alarms ─▶ the mark is removed
//
// Every step can be repeated. The mark tells the devices that an interrupted recovery has begun from those that exist for
// another reason, which a recovery leaves alone.
//
// The cluster makes all decisions, in the [Service]. Package actors/keyring judges the keys, actors/endpoint creates a
// device, and the Service joins it to the [Inventory]. docs/formats/recovery.md describes the requests.
package recovery
