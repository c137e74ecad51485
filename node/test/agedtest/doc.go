// Package agedtest measures the real program on a store that is more than a year old, and across the packing of a
// time bucket. It consists of benchmarks, whose results are in docs/figures.md, and of a test that compares the
// bulk-loaded history with the records that a node writes one by one.
//
// The program is built with "go build -overlay", so that its wall clock can be set and its disk can be slowed down. The
// machine's clock is not changed, and each jump of the node's clock is confirmed as an operator would. The time of the
// real disk is added to that of the modelled one, so keep TMPDIR and STORE in memory if the real disk is shared.
// A missed threshold is marked MISSED, but BenchmarkAged fails only if a Send is not acknowledged, a list is wrong, or
// maintenance does not happen.
//
// # The stores
//
// The devices first register with a new node and send one value. That data directory is the fresh store. The aged store
// is a copy, into whose sorted tables this history is written for each device:
//
//   - One temperature an hour, for 400 days and the rest of the oldest time bucket. The open bucket is full except for
//     its last four to five hours, and all earlier buckets are packed.
//   - 50 finished operations, of which one in a hundred has failed, 40 events and 10 cleared alarms.
//   - The lifecycle events of the last 64 daily Registers.
//
// Twenty further devices never return, and each has a pending operation and an active alarm. "make aged-store" only
// builds the folders aged and fresh, and the file stores.json, which says when the history ends. The password of
// management/admin is dormouse-bench. Measurements run on a copy.
//
// # Methods
//
// BenchmarkAged wakes the fleets of both stores in turns for four rounds (send), reports the slowest of three requests
// for the first 50 items of each list (lists), and follows the pages of one hour of all measurements (hour). Its part
// maintenance measures the throughput, skips three days, and measures again while one bucket is packed and one expires.
//
// BenchmarkCold compares a start with the last release while 10 ms are added to every read (reads). Its other parts use
// the modelled cloud disk, which includes the page cache and read-ahead of Linux.
//
// BenchmarkTransfer measures each change until all replicas are where they belong (move). The average rate is the sum
// of what the busiest node has sent and received, divided by the duration. In the part reboot, a killed node returns
// after a second node has restarted, and must catch up without comparing or copying a shard.
//
// BenchmarkBackup makes full backups, advances the clock by an hour 24 times with one reading from each device, and
// makes incremental backups. These should not exceed the size of the open buckets and of the devices' own state.
//
// BenchmarkRestore requires the first 2000 items of 16 lists on the restored clusters to equal those on a single
// restored node, and 500 devices to make a Send in their old DTLS sessions.
//
// BenchmarkScrub divides the size of one node's store by the time for both the verification and the comparison.
//
// BenchmarkInStep checks that no message pays for packing. A time bucket ends after half of the rounds, and the rounds
// continue until the node has packed as many readings as the first half contains. One stall of the machine makes a round
// slow, so the node's CPU time, the wait for the disk and the hypervisor's time are printed for each slow round.
package agedtest
