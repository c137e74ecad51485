package config

import (
	"os"
	"runtime/debug"
	"strings"
	"syscall"
)

// maxHugeHeap is how much of the heap may lie in huge pages.
const maxHugeHeap = 1 << 30

// UseHugePages requests transparent huge pages for the heap, if the kernel gives them only
// on request. Endpoints and memtables are read at random, so a node spends much of its
// time on translating addresses. GODEBUG=disablethp=1 turns the request off.
//
// Go has no API for this. But madvise applies to a range of addresses, and Go reuses freed ones.
// So the function allocates one large block, advises it, and frees it untouched.
func UseHugePages() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled") // no file, no huge pages
	if size := hugeHeap(string(mode), os.Getenv("GODEBUG"), debug.SetMemoryLimit(-1)); size > 0 {
		_ = syscall.Madvise(make([]byte, size), syscall.MADV_HUGEPAGE) // small pages work too
		debug.FreeOSMemory()
	}
}

// hugeHeap returns how many bytes to advise, or 0. It stays well below the memory limit, because the
// kernel may keep free parts of a huge page, which Go does not count.
func hugeHeap(mode, godebug string, limit int64) int64 {
	if !strings.Contains(mode, "[madvise]") || strings.Contains(godebug, "disablethp=1") {
		return 0
	}
	return min(maxHugeHeap, limit/2, physicalMemory()/4)
}

func physicalMemory() int64 {
	var info syscall.Sysinfo_t
	_ = syscall.Sysinfo(&info) // fails only for a bad pointer
	return int64(info.Totalram) * int64(info.Unit)
}
