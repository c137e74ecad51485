package program

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// limitBackupMemory keeps the garbage collector from letting a backup or restore grow to twice the size of its lists of
// chunks. If those lists do not fit into the usual limit, it raises the limit, because the collector would otherwise
// run all the time. It never returns.
func limitBackupMemory() {
	const usual, headroom = 200 << 20, 48 << 20
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for range time.Tick(100 * time.Millisecond) {
		metrics.Read(live)
		debug.SetMemoryLimit(max(usual, int64(live[0].Value.Uint64())+headroom))
	}
}
