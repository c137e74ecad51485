package config

import (
	"errors"
	"syscall"
	"testing"
	"time"
)

func TestRelaxTimers(t *testing.T) {
	RelaxTimers()
	// The runtime ends the program if the threads give different answers.
	slack, _, errno := syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errors.Is(errno, syscall.ENOTSUP) {
		t.Skip("with cgo, which the race detector needs, Go cannot reach all threads")
	}
	if errno != 0 || time.Duration(slack) != 400*time.Microsecond {
		t.Errorf("the threads have a slack of %d ns (error %d), want 400 µs", slack, errno)
	}
}
