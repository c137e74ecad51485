package script

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A cpuClock counts the CPU time of a process or a thread. Linux derives its number from their ID.
type cpuClock int32

func processClock(pid int) cpuClock { return cpuClock(^pid<<3 | 2) }
func threadClock(tid int) cpuClock  { return cpuClock(^tid<<3 | 6) }

// read returns 0 for a process that is gone.
func (c cpuClock) read() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(int32(c), &t)
	return time.Duration(t.Nano())
}

// watch runs work, and meanwhile calls check after each period, on another goroutine.
// No check runs after watch has returned. Work that is quick costs no goroutine.
func watch(period time.Duration, check, work func()) {
	var mu sync.Mutex
	var timer *time.Timer // nil after the work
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
