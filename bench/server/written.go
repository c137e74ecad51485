package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Written returns the bytes that the process has written to disks since its start, which the kernel counts in whole
// pages. The result is 0 for a file system in memory, and if the kernel does not account for I/O.
func (m Meter) Written() (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", m.PID))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("server: cannot read the disk writes of process %d: %w", m.PID, err)
	}
	written, err := parseMetric(text, "write_bytes:")
	return int64(written), err
}
