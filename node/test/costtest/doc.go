// Package costtest keeps the cost of a device's message within a budget that does not depend on a clock.
//
// Timed benchmarks vary by 20 % between runs, so they cannot show a small gain or loss. The test in this
// package instead counts what a message needs: allocations, reads and writes of the store, and bytes between
// nodes. It runs the real router, shell, Raft groups and store on a simulated clock, and delivers the messages
// in fixed batches, so that the counts repeat. The budget is the file testdata/budget.txt.
//
// The package contains only tests. They count the allocations of the whole process, so no other test may run
// in the same package. They are left out under the race detector, which changes what is allocated.
package costtest
