// Package ports reserves ports for a server that binds them later, or that stops and then binds them
// again.
//
// The ports are below the ephemeral range that Linux uses for outgoing connections and for port 0
// (net.ipv4.ip_local_port_range). No two callers get the same ports, even if they run in different
// processes. However, a program that explicitly binds one of the ports can still take it.
package ports

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
)

// PerBlock is the number of consecutive ports in a Block.
const PerBlock = 7

const (
	from, to = 10000, 32000
	stride   = PerBlock + 1 // the extra port at the end serves as the lock
	attempts = 200
)

// Loopback is the address 127.0.0.1, on which most callers reserve their ports.
var Loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Block is a reservation of PerBlock consecutive ports that were free for both TCP and UDP when they
// were reserved.
type Block struct {
	first netip.AddrPort
	lock  net.PacketConn // bound to the port after the block, and never read
}

// Reserve reserves a randomly chosen block of free ports on the given local address. The block stays
// reserved until Release is called or the process exits.
func Reserve(host netip.Addr) (b *Block, err error) {
	for range attempts {
		b, err = reserveAt(netip.AddrPortFrom(host, uint16(from+stride*rand.N((to-from)/stride))))
		if err == nil {
			return b, nil
		}
	}
	return nil, fmt.Errorf("cannot find free ports at %s: %w", host, err)
}

func reserveAt(first netip.AddrPort) (b *Block, err error) {
	b = &Block{first: first}
	if b.lock, err = net.ListenPacket("udp", b.Address(PerBlock).String()); err != nil {
		return nil, err
	}
	for i := range PerBlock {
		if err := probe(b.Address(i).String()); err != nil {
			b.Release()
			return nil, err
		}
	}
	return b, nil
}

// Address returns the address of the i-th port in the block. i ranges from 0 to PerBlock-1.
func (b *Block) Address(i int) netip.AddrPort {
	return netip.AddrPortFrom(b.first.Addr(), b.first.Port()+uint16(i))
}

// Release frees the block so that others can reserve it. It is safe to call Release more than once, and
// on a nil Block.
func (b *Block) Release() {
	if b != nil {
		_ = b.lock.Close() // fails only if the socket is already closed
	}
}

// probe checks that an address is free by binding it for TCP and UDP, and then closing both sockets.
func probe(address string) error {
	// Prevent forks, because a child process would keep the sockets bound until it calls exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return errors.Join(err, tcp.Close())
	}
	return errors.Join(tcp.Close(), udp.Close())
}
