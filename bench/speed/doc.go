// Package speed measures how much CPU time dormouse needs for each kind of exchange with a device.
//
// Each figure is measured beside a bare UDP echo at full load. Clock speeds, other processes and kernels differ between
// machines, but the ratio of the two figures hardly does. Each row of results is the median of several rounds.
//
// # Checking the goals
//
// [Run] checks a program against the goals for its CPU time, and measures another program in turns with it. The first
// rows are for sleeping DTLS devices, whose endpoints have left the node's memory. One fleet serves all of these rows
// and all rounds of a [Case], unless Options.Fresh is set:
//
//	each round   other ─ program ─ echo ─ all sleep again
//
// The other rows are for unencrypted devices that stay awake. Each round has new data:
//
//	round 1   program ─ echo ─ other
//	round 2   other ─ echo ─ program
//
// # The full report
//
// [RunReport] measures more kinds of exchanges, for a single program. Each row has its own server process, with new
// data on a real disk.
//
//	echo ─ row ─ echo ─ row ─ echo ─ row ─ echo      three rounds of one row
//	     └─────┬─────┘
//	     one multiple; the median of the rounds counts
package speed
