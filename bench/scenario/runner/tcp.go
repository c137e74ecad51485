package runner

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/virtual"
)

const (
	// tcpPollInterval is the longest wait for datagrams in a run that must also look for events of TCP connections.
	tcpPollInterval = time.Millisecond
	// maxTCPEvents is how many events may wait for the devices. Beyond that, the connections stop reading.
	maxTCPEvents = 4096
	// spareFiles is the number of open files that a run needs besides its TCP connections.
	spareFiles = 128
)

// connections implements virtual.Connections. Only the goroutine that drives the fleet calls its methods.
type connections struct {
	ctx          context.Context
	servers      []netip.AddrPort // those without TLS first
	firstTLS     int
	certificates *secure.Certificates

	current    map[int]*device.StreamConn // by device
	events     chan deviceEvent
	goroutines sync.WaitGroup
}

type deviceEvent struct {
	device.StreamEvent
	device int
}

// checkServers returns an error if the run has no server for the transport and security of a group.
func (r *run) checkServers(g *scenario.Group) error {
	servers := r.CoAPS
	protocol := "DTLS"
	scheme := "coaps"
	switch isPlain := g.Security == scenario.Plain; {
	case g.TCP && isPlain:
		servers = r.TCP
		protocol = "TCP"
		scheme = "coap+tcp"
	case g.TCP:
		servers = r.TLS
		protocol = "TLS"
		scheme = "coaps+tcp"
	case isPlain:
		servers = r.CoAP
		protocol = "plain CoAP"
		scheme = "coap"
	}
	if len(servers) == 0 {
		return fmt.Errorf("group %q uses %s, so you must specify --server %s://HOST:PORT", g.Name, protocol, scheme)
	}
	return nil
}

// checkOpenFiles returns an error if this process cannot open a connection for each device on TCP.
func (r *run) checkOpenFiles() error {
	devices := 0
	for _, g := range r.scenario.Groups {
		if g.TCP {
			devices += g.Devices
		}
	}
	var files syscall.Rlimit
	if devices > 0 && syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil && uint64(devices+spareFiles) > files.Cur {
		return fmt.Errorf("%d devices need one TCP connection each, but only %d open files are allowed: "+
			"raise the limit with ulimit -n", devices, files.Cur)
	}
	return nil
}

// prepareTCP lets the devices open TCP connections. The returned function closes all of them.
func (r *run) prepareTCP(ctx context.Context) (closeAll func()) {
	if !r.scenario.UsesTCP() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	c := &connections{
		ctx: ctx, servers: slices.Concat(r.TCP, r.TLS), firstTLS: len(r.TCP), certificates: r.naming.Certificates,
		current: map[int]*device.StreamConn{}, events: make(chan deviceEvent, maxTCPEvents),
	}
	places := make([]crowd.Server, len(c.servers))
	for i := range places {
		places[i] = crowd.Server(i)
	}
	r.connections = c
	r.naming.Connections = c
	r.naming.TCP = places[:c.firstTLS]
	r.naming.TLS = places[c.firstTLS:]
	return func() {
		cancel()
		c.goroutines.Wait()
	}
}

func (c *connections) Open(index int, server crowd.Server, endpoint string) {
	o := device.StreamOptions{Server: c.servers[server], Goroutines: &c.goroutines, Listen: func(e device.StreamEvent) {
		select {
		case c.events <- deviceEvent{e, index}:
		case <-c.ctx.Done():
		}
	}}
	if int(server) >= c.firstTLS {
		o.TLS = func() (*tls.Config, error) { return c.certificates.TLSConfig(endpoint) }
	}
	c.current[index] = device.OpenStream(c.ctx, o)
}

func (c *connections) Send(device int, message []byte) { c.current[device].Send(message) }

func (c *connections) Stall(device, unread int) { c.current[device].Stall(unread) }

func (c *connections) Close(device int) {
	if conn := c.current[device]; conn != nil {
		conn.Close()
		delete(c.current, device)
	}
}

// deliver passes the waiting events to the devices, and reports whether a server has accepted a connection.
func (c *connections) deliver(fleet *virtual.Fleet) (hasConnected bool) {
	for range len(c.events) {
		switch e := <-c.events; {
		case e.Conn != c.current[e.device]: // the device has given up that connection
		case e.Kind == device.StreamConnected:
			hasConnected = true
			fleet.Connected(time.Now(), e.device)
		case e.Kind == device.StreamReceived:
			fleet.ReceiveOverTCP(time.Now(), e.device, e.Datagram)
		case e.Kind == device.StreamStalled:
			fleet.Stalled(time.Now(), e.device)
		default:
			fleet.Disconnected(time.Now(), e.device, e.Err.Error())
		}
	}
	return hasConnected
}

// noDatagrams is the network of a run whose servers all use TCP.
type noDatagrams struct{}

func (noDatagrams) Send([]crowd.Datagram) error { return nil }
func (noDatagrams) Close() error                { return nil }

func (noDatagrams) Receive(wait time.Duration, _ func(crowd.Server, crowd.Source, []byte)) error {
	<-time.After(wait)
	return nil
}
