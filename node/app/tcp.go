package app

import (
	"fmt"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/pki"
	"dormouse/node/transport/coaptcp"
	"dormouse/node/transport/refusals"
	"dormouse/node/transport/route"
)

// openTCP binds the listeners for CoAP over TCP and TLS. The server exists even without listeners, because it tells an
// endpoint that a connection from before this node's restart is gone.
func (a *App) openTCP(Options) error {
	c := &a.config.TCP
	routers := sync.Pool{New: func() any { return a.newRouter() }}
	clients := pki.TLSClients{
		Authenticate: a.authenticate, Post: a.postEstablish, Transient: isTransient, Failed: a.rejections.HandshakeFailed, WeakKeys: &a.weakKeys,
	}
	server, err := coaptcp.Listen(coaptcp.Options{
		Addresses: c.CoAP, SecureAddresses: c.CoAPS, Node: a.egress.PathNode(), Key: a.env.Key,
		MaxConnections: a.maxTCPConnections(), PingAfter: c.Ping,
		Forward: func(path wire.ReturnPath, to ids.Endpoint, datagram []byte, age time.Duration) {
			r := routers.Get().(*route.Router)
			r.Forwarded(&wire.Forward{Path: path, Endpoint: to, Datagram: datagram, Waited: age})
			routers.Put(r)
		},
		AwaitTurn: a.front.AwaitTurn, Certificate: a.handshakeCertificate, Establish: clients.Establish,
		Faulted: a.connectionFaulted,
		Rejected: func(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
			a.counts.fault(fault)
			a.astray(path, m, fault)
		},
	})
	if err != nil {
		return fmt.Errorf("cannot listen for CoAP over TCP: %w", err)
	}
	a.tcp.Store(server)
	return nil
}

// reservedFiles is the number of file descriptors that devices' connections must leave to the store, the HTTP API and
// the connections between nodes.
const reservedFiles = 2048

// maxTCPConnections returns --max-tcp-connections, or less if the process may not open that many files.
func (a *App) maxTCPConnections() int {
	c := &a.config.TCP
	var files syscall.Rlimit
	if len(c.CoAP)+len(c.CoAPS) == 0 || syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) != nil {
		return c.MaxConnections
	}
	available := files.Cur - min(reservedFiles, files.Cur/2)
	if uint64(c.MaxConnections) <= available {
		return c.MaxConnections
	}
	a.logger.Warn("the limit of open files allows fewer TCP connections than --max-tcp-connections; raise it with ulimit -n",
		"files", files.Cur, "connections", available)
	return int(available)
}

// closeTCP releases the devices' connections. Their last messages need the other nodes, so it must be called while this
// node is still a member of its cluster.
func (a *App) closeTCP() {
	server := a.tcp.Load()
	if server == nil {
		return
	}
	before := server.Dropped()
	server.Close()
	if dropped := server.Dropped() - before; dropped > 0 {
		a.logger.Warn("messages from TCP connections could not be processed before the node stopped", "messages", dropped)
	}
}

// CoAPOverTCP returns the addresses of the listeners for unencrypted CoAP over TCP.
func (a *App) CoAPOverTCP() []netip.AddrPort { return a.tcp.Load().Addresses(false) }

// CoAPOverTLS returns the addresses of the listeners for CoAP over TLS.
func (a *App) CoAPOverTLS() []netip.AddrPort { return a.tcp.Load().Addresses(true) }

// connectionCauses maps the fault of a TCP connection to the cause in the list of rejected devices.
var connectionCauses = [coaptcp.FaultKinds]refusals.Cause{
	coaptcp.BadFrame: refusals.BadFrame, coaptcp.Stalled: refusals.Stalled,
	coaptcp.TooManyConnections: refusals.TooManyConnections, coaptcp.BadHandshake: refusals.BadTLSHandshake,
}

// connectionFaulted records a TCP connection that was rejected or aborted. If its device is known, it reads the device's
// tenant, possibly from another node.
func (a *App) connectionFaulted(path wire.ReturnPath, f coaptcp.Fault) {
	a.counts.connectionFaults[f.Kind].Add(1)
	rejection := refusals.Refused{Path: path, Endpoint: f.Name, Why: "The cause: " + f.Why}
	if f.Endpoint != 0 {
		tenant, isKnown, err := a.fleet.TenantOf(f.Endpoint)
		if err == nil && isKnown {
			rejection.Tenant = tenant
			rejection.Device = f.Endpoint.Object().String()
		}
	}
	a.refused.Note(connectionCauses[f.Kind], func() refusals.Refused { return rejection })
}

func (a *App) measureTCP() {
	a.metrics.Gauge("tcp_connections", "Open connections of devices that use CoAP over TCP or TLS.",
		func() float64 { return float64(a.tcp.Load().Connections()) })
	a.metrics.Counter("tcp_messages_dropped_total", "Messages that arrived over TCP or TLS and could not be processed.",
		func() float64 { return float64(a.tcp.Load().Dropped()) })
	countAborted := func(kind string, count func() uint64) {
		a.metrics.CounterOf("tcp_connections_aborted_total", "TCP and TLS connections of devices that were rejected or aborted, by reason.",
			"kind", kind, func() float64 { return float64(count()) })
	}
	for kind := range coaptcp.FaultKind(coaptcp.FaultKinds) {
		countAborted(kind.String(), a.counts.connectionFaults[kind].Load)
	}
	countAborted("device_rejected", func() uint64 { return a.tcp.Load().Rejected() })
}
