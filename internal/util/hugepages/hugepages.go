// Package hugepages asks Linux to back memory with transparent huge pages. Memory that is accessed randomly then
// needs fewer address translations, and filling it causes fewer page faults.
package hugepages

import (
	"os"
	"strings"
	"syscall"
)

// Advise requests huge pages for memory, which must begin at a page boundary. It does nothing if the user has
// set GODEBUG=disablethp=1. If the kernel rejects the request, the memory gets normal pages.
func Advise(memory []byte) {
	if !Disabled(os.Getenv("GODEBUG")) {
		_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE)
	}
}

// Disabled reports whether a value of the environment variable GODEBUG turns huge pages off.
func Disabled(godebug string) bool { return strings.Contains(godebug, "disablethp=1") }
