package time

import (
	"sync/atomic"
	"syscall"
	"unsafe"
)

// ShiftedControls is the control file of package shiftedtest, mapped into memory. It holds the offset of the
// wall clock, the delay of a disk read and the delay of a sync, in nanoseconds.
var ShiftedControls = mapControls()

func mapControls() *[3]atomic.Int64 {
	name, _ := syscall.Getenv("SHIFTED_CONTROLS")
	if name == "" {
		return new([3]atomic.Int64)
	}
	fd, err := syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		panic("cannot open " + name + ": " + err.Error())
	}
	defer syscall.Close(fd)
	memory, err := syscall.Mmap(fd, 0, 3*8, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		panic("cannot map " + name + ": " + err.Error())
	}
	return (*[3]atomic.Int64)(unsafe.Pointer(&memory[0]))
}

// shiftedNow replaces runtimeNow in Now.
func shiftedNow() (sec int64, nsec int32, mono int64) {
	sec, nsec, mono = runtimeNow()
	wall := sec*1e9 + int64(nsec) + ShiftedControls[0].Load()
	return wall / 1e9, int32(wall % 1e9), mono
}
