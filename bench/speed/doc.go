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
// In a round with sleeping devices, the devices stay silent for at least 14 seconds, until the nodes have unloaded them.
// Each device then sends one message, and the CPU time of all nodes counts until every device is unloaded again. The
// nodes read no resources after a Register. A case fails if a message is not acknowledged, if a value is not stored
// exactly once, or if a node performs a new handshake. Only the first round creates the measurement series.
//
// The column "quotient" is the program's CPU time divided by that of the other program. A goal such as
// "no worse (1.04)" allows for noise: the allowance is half of the difference between the slowest and fastest rounds of
// the program whose rounds vary more. The table of the kinds of Send shows the means of all rounds but the first, so
// that rounds with compactions count too. Its bytes are the disk writes that the kernel has counted for the node.
//
// # Clusters of different sizes
//
// Each figure is the sum over all nodes, divided by the number of Sends, and the first round is not counted. The column
// "without idle" subtracts the CPU time that the nodes use without traffic, which is estimated before each round.
// All clusters get the same load, so each node of a larger cluster has fewer Sends to combine into one frame or sync.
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
