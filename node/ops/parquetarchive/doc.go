// Package parquetarchive keeps the readings of a cluster in a directory or an S3 prefix, as one Parquet file for each
// tenant and day. It is the work of the command `dormouse archive`, and has nothing to do with the backup format in
// persistence/archive, apart from sharing its stores.
//
// The archive may be the only copy of a reading. A run therefore never derives a removal from what the cluster lacks:
//
//	merge.go     the pure function that combines an archived day with the cluster's readings
//	state.go     what the archive remembers between runs
//	removals.go  how erasures and retractions become work on certain days
//	removedtenants.go  how the readings of a removed tenant are erased
//	survey.go    how fingerprints reveal the days that have changed
//	run.go       the order of these steps
//	download.go  how the cluster's readings of the due days are fetched and checked
//	day.go       the merge of one day
//	files.go     how files are found in the store and put into it
//	failures.go  how a run continues after the failure of one day or tenant
//
// A run first stores the days that are due, together with the removals that each of them needs. It then replaces one
// file at a time. Repeating the merge of a day changes nothing, so a run can be killed between any two writes.
// docs/formats/parquet-archive.md specifies the layout, and docs/decisions/parquet-archive.md gives the reasons.
package parquetarchive
