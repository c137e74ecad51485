package metrics

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"
)

// ReadProcess returns a VitalsReading with the current time, and with the CPU time and resident memory of
// this process. Values that the operating system does not provide are zero.
func ReadProcess() VitalsReading {
	r := VitalsReading{Time: time.Now()}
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
