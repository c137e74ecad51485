package ports

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func reserve(t *testing.T) *Block {
	t.Helper()
	b, err := Reserve(Loopback)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Release)
	return b
}

func TestReservedBlockIsRefused(t *testing.T) {
	b := reserve(t)
	if _, err := reserveAt(b.first); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a second reservation: %v", err)
	}
}

func TestBlockWithABoundPortIsRefused(t *testing.T) {
	b := reserve(t)
	server, err := net.Listen("tcp", b.Address(PerBlock-1).String())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	b.Release()
	if _, err := reserveAt(b.first); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a reservation of a server's port: %v", err)
	}
}
