package securetest

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"testing"

	"dormouse/bench/device/secure"
)

// Tunnel gives a client of plain CoAP a DTLS session, until the end of the test. What the
// client sends to the returned loopback address goes to the server sealed, and back.
func Tunnel(t testing.TB, server netip.AddrPort, o secure.Options) netip.AddrPort {
	t.Helper()
	var pumps sync.WaitGroup
	t.Cleanup(pumps.Wait)
	open := func(c *net.UDPConn, err error) *net.UDPConn {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
	inner := open(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	outer := open(net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(server)))
	ctx, cancel := context.WithTimeout(t.Context(), secure.HandshakeTime)
	defer cancel()
	link, err := secure.Over(ctx, outer, o)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex // guards link and client
	var client netip.AddrPort
	pumps.Go(func() {
		pump(inner, &mu, func(datagram []byte, from netip.AddrPort) {
			client = from
			_, _ = outer.Write(link.Seal(nil, datagram)) // CoAP repeats what is lost
		})
	})
	pumps.Go(func() {
		pump(outer, &mu, func(datagram []byte, _ netip.AddrPort) {
			messages, _ := link.Open(datagram)
			for _, m := range messages {
				_, _ = inner.WriteToUDPAddrPort(m, client)
			}
		})
		if n := link.ReusedNonces(); n > 0 {
			t.Errorf("the server used %d nonces twice", n)
		}
	})
	return inner.LocalAddr().(*net.UDPAddr).AddrPort()
}

// pump handles datagrams until the socket is closed.
func pump(c *net.UDPConn, mu *sync.Mutex, handle func([]byte, netip.AddrPort)) {
	for b := make([]byte, 2048); ; {
		n, from, err := c.ReadFromUDPAddrPort(b)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			mu.Lock()
			handle(b[:n], from)
			mu.Unlock()
		}
	}
}
