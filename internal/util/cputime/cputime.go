// Package cputime reads how much processor time this process has used.
package cputime

import (
	"syscall"
	"time"
)

// Used returns the user and system time of the whole process since its start. It is exact to the microsecond, whereas
// /proc/PID/stat counts in hundredths of a second.
func Used() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
