package link

import (
	"net"
	"time"

	"golang.org/x/sys/unix"

	"dormouse/internal/util/arrival"
)

// frameReader reads the next frame into b. It also returns how long the frame has waited in the socket's buffer, or
// 0 if that is unknown.
type frameReader func(b []byte) (n int, age time.Duration, err error)

// newFrameReader returns a function that reads a frame from s and reports how long it waited in the socket's buffer.
// The time comes from the kernel's receive timestamp, and is 0 if s provides none. It keeps old frames from being
// mistaken for new ones after the process has been paused.
func newFrameReader(s Socket) frameReader {
	conn, isReal := s.(*net.UDPConn)
	if !isReal || !enableTimestamps(conn) {
		return func(b []byte) (int, time.Duration, error) {
			n, _, err := s.ReadFromUDPAddrPort(b)
			return n, 0, err
		}
	}
	control := make([]byte, unix.CmsgSpace(arrival.Size))
	return func(b []byte) (int, time.Duration, error) {
		n, controlSize, _, _, err := conn.ReadMsgUDPAddrPort(b, control)
		if err != nil || controlSize < unix.CmsgLen(arrival.Size) {
			return n, 0, err
		}
		stamp := control[unix.CmsgLen(0):] // the timestamp is the only control message that was requested
		return n, arrival.Age(time.Now(), arrival.Parse(stamp)), nil
	}
}

func enableTimestamps(conn *net.UDPConn) (enabled bool) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // fails only for a closed socket
			enabled = arrival.Enable(int(fd)) == nil
		})
	}
	return enabled
}
