// Package diary holds those facts of a device's timeline that no other record keeps.
//
// A [Device] diary has the hours in which one device was heard, and counts what happened to it on each day. A [Shard]
// diary has the periods that concern all devices of a shard, such as outages. Both cover the last [Retention].
//
// The hours come from the device's contact record, which knows the 24 hours before the device's last message. A
// background job copies them before they are lost, so that a message need not write the diary.
//
// The records are described in docs/formats/diary.md.
package diary
