// Package speed holds dormouse to its goals of CPU time per exchange. It measures a program
// and, in turns with it, another one, with a bare UDP echo at full load beside them.
//
// The first rows are of sleepers: DTLS devices whose endpoints have left the node's memory.
// One fleet serves all their rows and rounds of a Case, unless Options.Fresh is set:
//
//	each round   other ─ program ─ echo ─ all sleep again
//
// The other rows are of plain devices that stay awake. Each round has new data:
//
//	round 1   program ─ echo ─ other
//	round 2   other ─ echo ─ program
//
// Medians of the rounds count. Package report has more kinds of exchanges, for one program.
//
// The code in report*.go measures a server in one go, each figure beside a bare UDP
// echo of the same minute: clocks, neighbours and kernels differ, their ratio
// hardly does.
//
//	echo ─ row ─ echo ─ row ─ echo ─ row ─ echo      three rounds of one row
//	     └─────┬─────┘
//	     one multiple; the median of the rounds counts
//
// Each row has a server of its own, a process, on fresh data on a real disk.
package speed
