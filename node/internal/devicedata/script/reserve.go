package script

import (
	"math"
	"runtime/debug"
	"sync"
)

// workerReserve is the memory that the node sets aside for each worker, in bytes.
const workerReserve = 64 << 20

// defaultWorkers gives the workers half the cores, and a quarter of Go's memory limit.
func defaultWorkers(cores int, goLimit int64) int {
	return int(max(2, min(8, int64(cores/2), goLimit/4/workerReserve)))
}

// goLimitMu orders the changes of Go's memory limit by all pools of a process.
var goLimitMu sync.Mutex

// reserveMemory lowers Go's memory limit until release is called, because a worker shares the
// control group of its node. A small node gives an eighth at most, and one without a limit nothing.
func reserveMemory() (release func()) {
	goLimitMu.Lock()
	defer goLimitMu.Unlock()
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		return func() {}
	}
	share := min(workerReserve, limit/8)
	debug.SetMemoryLimit(limit - share)
	return func() {
		goLimitMu.Lock()
		defer goLimitMu.Unlock()
		debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), math.MaxInt64-share) + share)
	}
}
