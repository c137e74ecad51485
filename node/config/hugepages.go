package config

import (
	"os"
	"runtime/debug"
	"strings"
	"syscall"
)

// maxHugeHeap is how much of the heap may lie in huge pages.
const maxHugeHeap = 1 << 30

// UseHugePages asks for transparent huge pages for the heap, where the kernel gives them only
// to those who ask. Endpoints and memtables are read at random, so a node spends much of its
// time on translating addresses. GODEBUG=disablethp=1 keeps it from asking.
//
// Go has no way to ask. But the advice stays with addresses, and Go uses freed addresses
// again: so one large block is advised and freed, without being touched.
func UseHugePages() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled") // without it there are none
	if size := hugeHeap(string(mode), os.Getenv("GODEBUG"), debug.SetMemoryLimit(-1)); size > 0 {
		_ = syscall.Madvise(make([]byte, size), syscall.MADV_HUGEPAGE) // small pages work too
		debug.FreeOSMemory()
	}
}

// hugeHeap stays well below the memory limit: the kernel may keep free parts of a huge page,
// and Go does not count those.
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
