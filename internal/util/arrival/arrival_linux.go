package arrival

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// ControlType is the type of the control message, at the level SOL_SOCKET, that carries the time of arrival.
	ControlType = unix.SO_TIMESTAMPNS_NEW
	// Size is the size of that message's data: a struct __kernel_timespec, which has 64-bit seconds and nanoseconds on
	// all platforms.
	Size = 16
)

// Enable makes the kernel add the control message to each datagram of a socket. It fails before Linux 5.1.
func Enable(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS_NEW, 1) }

// Parse returns the time in the data of the control message, which must have at least Size bytes.
func Parse(data []byte) time.Time {
	return time.Unix(int64(binary.NativeEndian.Uint64(data)), int64(binary.NativeEndian.Uint64(data[8:])))
}

// maxAge is the longest time for which a datagram is believed to have waited in a socket.
const maxAge = 30 * 24 * time.Hour

// Age returns how long a datagram has waited. It returns 0 if the time of arrival is zero, or if it shows that the wall
// clock has been set in the meantime.
func Age(now, arrived time.Time) time.Duration {
	if age := now.Sub(arrived); age > 0 && age <= maxAge {
		return age
	}
	return 0
}
