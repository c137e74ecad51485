package script

import (
	"math"
	"runtime/debug"
	"sync"
)

// workerReserve is the memory that the node sets aside for each worker, in bytes.
const workerReserve = 64 << 20

// defaultWorkers returns the default number of worker processes, from 2 to 8. Within that range, the
// workers get at most half of the cores and a quarter of Go's memory limit.
func defaultWorkers(cores int, goLimit int64) int {
	return int(max(2, min(8, int64(cores/2), goLimit/4/workerReserve)))
}

// goLimitMu serializes the changes that all pools in this process make to Go's memory limit.
var goLimitMu sync.Mutex

// reserveMemory makes room for one worker process by lowering the node's Go memory limit by workerReserve,
// until the caller calls release. This is needed because the workers count towards the memory limit of the
// node's cgroup. It lowers the limit by at most an eighth, and does nothing if no limit is set.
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
