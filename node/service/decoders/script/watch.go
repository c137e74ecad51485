package script

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A cpuClock is the ID of a Linux clock that measures the CPU time of one process or thread. It is
// derived from the process or thread ID.
type cpuClock int32

func processClock(pid int) cpuClock { return cpuClock(^pid<<3 | 2) }
func threadClock(tid int) cpuClock  { return cpuClock(^tid<<3 | 6) }

// read returns the CPU time that the process or thread has used, or 0 if it no longer exists.
func (c cpuClock) read() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(int32(c), &t)
	return time.Duration(t.Nano())
}

// watch runs the function work. While that runs, it calls the function check once per period on another
// goroutine. No call of check happens after watch has returned. If the work finishes within one period, no
// goroutine is started.
func watch(period time.Duration, check, work func()) {
	var mu sync.Mutex
	var timer *time.Timer // nil once work has returned
	mu.Lock()
	timer = time.AfterFunc(period, func() {
		mu.Lock()
		defer mu.Unlock()
		if timer != nil {
			check()
			timer.Reset(period)
		}
	})
	mu.Unlock()
	work()
	mu.Lock()
	defer mu.Unlock()
	timer.Stop()
	timer = nil
}
