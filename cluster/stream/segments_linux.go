package stream

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// segmentsOf returns the kernel's counts of the TCP data segments sent on conn, and of the segments retransmitted. It
// returns zeros if conn is closed or is not a TCP socket, or if the kernel does not provide the counts.
func segmentsOf(conn net.Conn) (sent, repeated uint32) {
	socket, isSocket := conn.(syscall.Conn)
	if !isSocket {
		return 0, 0
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, 0
	}
	_ = raw.Control(func(fd uintptr) {
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil && info.Data_segs_out > 0 { // kernels before 4.6 lack this count
			sent = info.Data_segs_out
			repeated = info.Total_retrans
		}
	})
	return sent, repeated
}
