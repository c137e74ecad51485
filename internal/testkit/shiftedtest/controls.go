package shiftedtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// Controls sets the clock and the disk delays of the programs that were started with it. Changes take effect at once.
type Controls struct {
	path   string
	shared *controlFile
}

// controlFile is the layout of the file that the test and the programs map into memory. Times are in nanoseconds.
type controlFile struct {
	offset, readDelay, syncDelay atomic.Int64
	cloud                        atomic.Int64 // 0 for the machine's own disk; each other value starts with an empty page cache
}

// NewControls returns controls with the machine's time and without delays. They are valid until the test ends.
func NewControls(t testing.TB) *Controls {
	t.Helper()
	const size = unsafe.Sizeof(controlFile{})
	file, err := os.Create(filepath.Join(t.TempDir(), "controls"))
	check(t, err)
	defer file.Close()
	check(t, file.Truncate(int64(size)))
	memory, err := syscall.Mmap(int(file.Fd()), 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	check(t, err)
	t.Cleanup(func() { check(t, syscall.Munmap(memory)) })
	return &Controls{file.Name(), (*controlFile)(unsafe.Pointer(&memory[0]))}
}

// Start starts a program from Build under these controls. It can serve as Options.Begin of package bench/server.
func (c *Controls) Start(command *exec.Cmd) error {
	command.Env = append(command.Environ(), "SHIFTED_CONTROLS="+c.path)
	return command.Start()
}

// Now returns the time that the programs' wall clock shows.
func (c *Controls) Now() time.Time {
	return time.Now().Round(0).Add(time.Duration(c.shared.offset.Load()))
}

// SetTime sets the programs' wall clock, which keeps running from there.
func (c *Controls) SetTime(t time.Time) { c.shared.offset.Store(int64(time.Until(t))) }

// DelayDisk adds a delay to each read and each sync of the store's files.
func (c *Controls) DelayDisk(read, sync time.Duration) {
	c.shared.readDelay.Store(int64(read))
	c.shared.syncDelay.Store(int64(sync))
}

// UseCloudDisk gives each program a network disk with an empty page cache. Reads take 1 ms and syncs 2 ms, and the disk
// allows 3000 operations and 125 MB per second. A program that starts later also has an empty page cache.
func (c *Controls) UseCloudDisk() { c.shared.cloud.Store(time.Now().UnixNano()) }

// UseOwnDisk ends UseCloudDisk.
func (c *Controls) UseOwnDisk() { c.shared.cloud.Store(0) }
