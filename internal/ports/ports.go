// Package ports reserves ports for a server that binds them later, or stops and binds them again.
//
// The ports lie below those that Linux gives to connections and to port 0
// (net.ipv4.ip_local_port_range). No two callers get the same ones, in whichever process they
// run. A program that names a port by itself can still take it.
package ports

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
)

// PerBlock is how many ports in a row a Block has.
const PerBlock = 7

const (
	from, to = 10000, 32000
	stride   = PerBlock + 1 // the last port is the lock
	attempts = 200
)

// Loopback is the host of most callers.
var Loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Block is PerBlock ports in a row that were free for TCP and UDP.
type Block struct {
	first netip.AddrPort
	lock  net.PacketConn // bound to the port behind the block, and never read
}

// Reserve chooses a block at a host. It stays reserved until Release or the end of the process.
func Reserve(host netip.Addr) (b *Block, err error) {
	for range attempts {
		if b, err = reserveAt(netip.AddrPortFrom(host, uint16(from+stride*rand.N((to-from)/stride)))); err == nil {
			return b, nil
		}
	}
	return nil, fmt.Errorf("ports: looking for free ports at %s: %w", host, err)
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

// Address returns the address of port i of the block, from 0 to PerBlock-1.
func (b *Block) Address(i int) netip.AddrPort {
	return netip.AddrPortFrom(b.first.Addr(), b.first.Port()+uint16(i))
}

// Release lets others reserve the block. It may be called again, and on nil.
func (b *Block) Release() {
	if b != nil {
		_ = b.lock.Close() // it fails only when it is closed
	}
}

// probe binds an address for TCP and UDP, and gives it back.
func probe(address string) error {
	// A child process that is forked meanwhile would keep the sockets bound until its exec.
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
