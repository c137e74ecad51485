package ingress

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// sleeper pauses a reader more punctually than time.Sleep does. Go's garbage collector uses idle processors, and gives
// them back when a file becomes ready, but not when a timer expires. While it marks a large heap, time.Sleep therefore
// returns up to 20 ms late. A busy scheduler, on the other hand, checks its timers more often than its files. A sleeper
// waits for both a timer of the kernel (a timerfd) and a timer of Go.
type sleeper struct {
	timer      *os.File // nil if the kernel has not provided one
	fd         int
	expiration [8]byte
}

func newSleeper() *sleeper {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return &sleeper{}
	}
	return &sleeper{timer: os.NewFile(uintptr(fd), "timer"), fd: fd}
}

// sleep returns after the duration d, or at once if d is not positive.
func (s *sleeper) sleep(d time.Duration) {
	if d <= 0 {
		return
	}
	if s.timer == nil || s.timer.SetReadDeadline(time.Now().Add(d)) != nil {
		time.Sleep(d)
		return
	}
	// Setting the kernel's timer discards an earlier expiration. If it fails, the deadline still ends the read.
	_ = unix.TimerfdSettime(s.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
	_, _ = s.timer.Read(s.expiration[:])
}

func (s *sleeper) close() {
	if s.timer != nil {
		_ = s.timer.Close()
	}
}
