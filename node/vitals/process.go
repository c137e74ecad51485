package vitals

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"
)

// ReadProcess is a Reading with the time, and with the processor time and the resident
// memory of this process. What the system does not tell stays zero.
func ReadProcess() Reading {
	r := Reading{Time: time.Now()}
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) == nil {
		r.CPU = time.Duration(usage.Utime.Nano()+usage.Stime.Nano()) / time.Duration(runtime.GOMAXPROCS(0))
	}
	if statm, err := os.ReadFile("/proc/self/statm"); err == nil {
		var size, resident int64 // pages
		if _, err := fmt.Sscan(string(statm), &size, &resident); err == nil {
			r.Memory = resident * int64(os.Getpagesize())
		}
	}
	return r
}
