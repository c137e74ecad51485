package ingress

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// doorbell wakes a reader when its socket has something. Go's poller watches the doorbell and
// not the socket: it would wake a thread for each datagram that comes or leaves, also while
// the reader is at work or lets datagrams gather.
type doorbell struct {
	file *os.File // an epoll instance; the socket is in it only while the reader waits
	raw  syscall.RawConn
}

func newDoorbell() (*doorbell, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("making an epoll instance: %w", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil { // so that os gives it to the poller
		return nil, errors.Join(err, unix.Close(fd))
	}
	b := &doorbell{file: os.NewFile(uintptr(fd), "doorbell")}
	b.raw, err = b.file.SyscallConn()
	return b, err
}

// connect makes the doorbell ring if the socket has something, now or later.
func connect(bell, socket uintptr) unix.Errno {
	errno, _ := unix.EpollCtl(int(bell), unix.EPOLL_CTL_ADD, int(socket), &unix.EpollEvent{Events: unix.EPOLLIN}).(unix.Errno)
	return errno
}

func disconnect(bell, socket uintptr) {
	_ = unix.EpollCtl(int(bell), unix.EPOLL_CTL_DEL, int(socket), nil) // it was connected
}

// detach takes a socket away from Go's poller, and closes conn. The socket blocks unless a
// call says MSG_DONTWAIT.
func detach(conn *net.UDPConn) (*os.File, error) {
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	var own int
	var failed error
	err = raw.Control(func(fd uintptr) {
		if failed = unix.SetNonblock(int(fd), false); failed == nil {
			own, failed = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
		}
	})
	if err = errors.Join(err, failed); err != nil {
		return nil, fmt.Errorf("taking the socket from the poller: %w", err)
	}
	return os.NewFile(uintptr(own), "udp"), nil
}
