// Package historyimport imports files of past readings.
//
//	upload ─▶ temporary file ─▶ package source ─▶ sorted runs ─▶ merge ─▶ waves ─▶ telemetry.Service.ImportHistory
//
// The readings are sorted by shard, device and time before any is stored, for three reasons. All values of a series and
// time must be compared with the stored ones together, wherever they are in the file. Whole chunks are far cheaper to store
// than single rows. And a file that turns out to be damaged leaves nothing behind.
//
// An import keeps no state of its own. After an interruption the user sends the file again, and the readings that are
// stored already are recognized.
package historyimport
