package config

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By default, Go lets its heap grow by the size of all live objects before it collects garbage again. Most of a large
// node's heap is the block cache, the memtables and tables of numbers. The collector does not look into objects without
// pointers, so doubling their memory saves hardly any CPU time.
const (
	defaultGCPercent = 100
	// leastHeadroom keeps collections rare on a busy node. A heap up to this size grows as by default.
	leastHeadroom = 160 << 20
	// leastGCPercent pays for marking and sweeping the many objects of a very large block cache.
	leastGCPercent = 25
	// gcPercentStep makes changes of the percentage rare, because each of them pauses all goroutines briefly.
	gcPercentStep = 5
)

// LimitHeadroom adjusts the garbage collector after each collection, so that the heap grows only in proportion to the
// collector's work. It does nothing if the environment sets GOGC.
func LimitHeadroom() {
	if os.Getenv("GOGC") != "" {
		return
	}
	inForce := defaultGCPercent
	afterEachCollection(func() {
		percent := gcPercent(measureHeap())
		if percent != inForce {
			debug.SetGCPercent(percent)
			inForce = percent
		}
	})
}

// measureHeap returns the bytes of live objects, and how many bytes the collector searches for pointers.
func measureHeap() (live, scanned uint64) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/total:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64(), samples[1].Value.Uint64()
}

// gcPercent returns the value of GOGC that gives a heap as much headroom as the collector scans, within the limits.
func gcPercent(live, scanned uint64) int {
	headroom := max(scanned, leastHeadroom)
	if headroom >= live {
		return defaultGCPercent
	}
	percent := int(100 * headroom / live)
	return max((percent+gcPercentStep/2)/gcPercentStep*gcPercentStep, leastGCPercent)
}

// afterEachCollection calls f soon after each garbage collection, and never concurrently.
func afterEachCollection(f func()) {
	unreachable := new(*byte) // an object without pointers could share its memory with a live one
	runtime.AddCleanup(unreachable, func(f func()) {
		f()
		afterEachCollection(f)
	}, f)
}
