package ingress

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// doorbell lets the goroutine that reads a UDP socket sleep until a datagram is available. It is a separate
// epoll instance, which Go's network poller watches in place of the socket. Watching the socket directly
// would wake a thread for every datagram received or sent, even while the reader is busy or is deliberately
// letting datagrams accumulate.
type doorbell struct {
	file *os.File // an epoll instance that contains the socket only while the reader waits
	raw  syscall.RawConn
}

func newDoorbell() (*doorbell, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("cannot create an epoll instance: %w", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil { // so that package os registers the file with Go's poller
		return nil, errors.Join(err, unix.Close(fd))
	}
	b := &doorbell{file: os.NewFile(uintptr(fd), "doorbell")}
	b.raw, err = b.file.SyscallConn()
	return b, err
}

// connect adds a socket to the doorbell's epoll instance, so that the doorbell becomes readable
// whenever the socket has a datagram.
func connect(bell, socket uintptr) unix.Errno {
	errno, _ := unix.EpollCtl(int(bell), unix.EPOLL_CTL_ADD, int(socket), &unix.EpollEvent{Events: unix.EPOLLIN}).(unix.Errno)
	return errno
}

func disconnect(bell, socket uintptr) {
	_ = unix.EpollCtl(int(bell), unix.EPOLL_CTL_DEL, int(socket), nil) // cannot fail, because connect has added the socket
}

// detach returns a duplicate of conn's socket that Go's poller does not watch, and closes conn. The
// returned socket is in blocking mode, so calls that must not block have to pass MSG_DONTWAIT.
func detach(conn *net.UDPConn) (*os.File, error) {
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	var own int
	var failed error
	err = raw.Control(func(fd uintptr) {
		failed = unix.SetNonblock(int(fd), false)
		if failed == nil {
			own, failed = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
		}
	})
	if err = errors.Join(err, failed); err != nil {
		return nil, fmt.Errorf("cannot detach the socket from the network poller: %w", err)
	}
	return os.NewFile(uintptr(own), "udp"), nil
}
