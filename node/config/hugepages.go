package config

import (
	"os"
	"runtime/debug"
	"strings"
	"syscall"

	"dormouse/internal/util/hugepages"
)

// maxHugeHeap is the maximum number of heap bytes for which huge pages are requested.
const maxHugeHeap = 1 << 30

// UseHugePages asks the kernel to back the Go heap with transparent huge pages, if the kernel is in "madvise"
// mode. A node accesses its device state and memtables randomly, so with small pages it spends much time on
// address translation. GODEBUG=disablethp=1 disables the request.
//
// Go has no API for this, so the function allocates one large block, calls madvise on it, and frees it
// untouched. The advice stays attached to that address range, which Go reuses for later allocations.
func UseHugePages() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled") // without this file, there are no huge pages
	if size := hugeHeap(string(mode), os.Getenv("GODEBUG"), debug.SetMemoryLimit(-1)); size > 0 {
		_ = syscall.Madvise(make([]byte, size), syscall.MADV_HUGEPAGE) // on failure, normal pages are used
		debug.FreeOSMemory()
	}
}

// hugeHeap returns the number of heap bytes for which to request huge pages, or 0 if no request should
// be made. The result stays well below the memory limit, because the kernel may keep the free parts of
// a huge page resident, and Go does not count that memory.
func hugeHeap(mode, godebug string, limit int64) int64 {
	if !strings.Contains(mode, "[madvise]") || hugepages.Disabled(godebug) {
		return 0
	}
	return min(maxHugeHeap, limit/2, physicalMemory()/4)
}

func physicalMemory() int64 {
	var info syscall.Sysinfo_t
	_ = syscall.Sysinfo(&info) // fails only for a bad pointer
	return int64(info.Totalram) * int64(info.Unit)
}
