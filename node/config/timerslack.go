package config

import (
	"syscall"
	"time"
)

// timerSlack is how late the kernel may end a thread's sleep. Its default is 50 µs.
const timerSlack = 400 * time.Microsecond

// RelaxTimers sets the timer slack of all threads. After each sync, Go's monitor thread
// sleeps for 20 µs fifty times, and each of its wake-ups interrupts a thread that has work.
// No timer of a node needs to be that exact.
func RelaxTimers() {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0) // refused with cgo
}
