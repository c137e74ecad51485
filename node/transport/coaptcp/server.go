package coaptcp

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

const (
	// evictAfter is the age from which a connection that belongs to no device gives way to a new one when the server is
	// full. Clients that connect and stay silent therefore cannot lock devices out.
	evictAfter = 10 * time.Second
	// acceptPause is the pause after an error of a listener, such as a lack of file descriptors.
	acceptPause = 100 * time.Millisecond
)

// Server holds the TCP and TLS listeners of a node, and their connections. Its methods are safe for concurrent use.
type Server struct {
	o         Options
	listeners []listener
	ctx       context.Context // ends with Close
	stop      context.CancelFunc
	running   sync.WaitGroup
	dropped   atomic.Uint64
	rejected  atomic.Uint64
	turns     turnQueue
	penalties penalties

	mu          sync.Mutex
	connections map[uint32]*connection // by the number of their stream
	anonymous   list.List              // the connections that belong to no device yet, the oldest first
}

type listener struct {
	*net.TCPListener
	id uint8 // wire.ReturnPath.Listener
}

// Listen binds the listeners. Connections are accepted only after Serve.
func Listen(o Options) (*Server, error) {
	s := &Server{o: o, connections: map[uint32]*connection{}}
	s.ctx, s.stop = context.WithCancel(context.Background())
	err := s.listen(o.Addresses, 0)
	if err == nil {
		err = s.listen(o.SecureAddresses, wire.SecureListener)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Server) listen(addresses []string, kind uint8) error {
	config := net.ListenConfig{KeepAlive: -1} // the kernel's probes would wake a modem every 15 seconds
	for i, address := range addresses {
		l, err := config.Listen(s.ctx, network(address), address)
		if err != nil {
			return fmt.Errorf("cannot listen on %s: %w", address, err)
		}
		s.listeners = append(s.listeners, listener{l.(*net.TCPListener), kind | uint8(i)})
	}
	return nil
}

// network returns "tcp4" or "tcp6" for an IP address, so that 0.0.0.0 and [::] can be listed side by side. An address
// without a host takes both families.
func network(address string) string {
	parsed, err := netip.ParseAddrPort(address)
	switch {
	case err != nil:
		return "tcp"
	case parsed.Addr().Unmap().Is4():
		return "tcp4"
	}
	return "tcp6"
}

// Addresses returns the addresses of the listeners for TLS if secure is set, and otherwise those for TCP.
func (s *Server) Addresses(secure bool) (addresses []netip.AddrPort) {
	for _, l := range s.listeners {
		if isSecure := l.id&wire.SecureListener != 0; isSecure == secure {
			addresses = append(addresses, addressOf(l.Addr()))
		}
	}
	return addresses
}

func addressOf(a net.Addr) netip.AddrPort {
	address := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(address.Addr().Unmap().WithZone(""), address.Port())
}

// Serve starts to accept connections, and returns at once.
func (s *Server) Serve() {
	for _, l := range s.listeners {
		s.running.Go(func() { s.accept(l) })
	}
}

func (s *Server) accept(l listener) {
	for {
		socket, err := l.AcceptTCP()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || !timing.Sleep(s.ctx, acceptPause) {
				return
			}
			continue
		}
		// Without a limit, the kernel lets the buffers of one socket grow to several megabytes.
		_ = socket.SetReadBuffer(maxUnwritten)
		_ = socket.SetWriteBuffer(maxUnwritten)
		s.admit(socket, wire.ReturnPath{
			Node: s.o.Node, Peer: addressOf(socket.RemoteAddr()), Local: addressOf(socket.LocalAddr()).Addr(), Listener: l.id,
		})
	}
}

// admit starts to serve a new connection, or closes it if there is no room.
func (s *Server) admit(socket net.Conn, path wire.ReturnPath) {
	s.mu.Lock()
	for path.Stream == 0 || s.connections[path.Stream] != nil {
		path.Stream = rand.Uint32()
	}
	hasRoom := s.ctx.Err() == nil && (len(s.connections) < s.o.MaxConnections || s.evictLocked())
	if hasRoom {
		c := newConnection(s, socket, path)
		s.connections[path.Stream], c.anonymous = c, s.anonymous.PushBack(c)
		s.running.Go(c.open)
	}
	s.mu.Unlock()
	if !hasRoom {
		s.turnAway(socket, path)
	}
}

// evictLocked closes the oldest connection that belongs to no device, and reports whether there was one of some age.
func (s *Server) evictLocked() bool {
	oldest := s.anonymous.Front()
	if oldest == nil || time.Since(oldest.Value.(*connection).accepted) < evictAfter {
		return false
	}
	c := oldest.Value.(*connection)
	s.removeLocked(c)
	c.interrupt()
	return true
}

// turnAway closes a connection for which there is no room. It cannot block, because a new socket has an empty buffer.
func (s *Server) turnAway(socket net.Conn, path wire.ReturnPath) {
	why := fmt.Sprintf("the server node has reached its limit of %d connections", s.o.MaxConnections)
	if !path.Secure() {
		var out output
		newRelay(time.Now(), s.o.Key, 0, 0, &out).abort(time.Now(), why, &out)
		_, _ = socket.Write(out.frames)
	}
	_ = socket.Close()
	if s.ctx.Err() == nil {
		s.o.Faulted(path, Fault{Kind: TooManyConnections, Why: why})
	}
}

// identified notes that a connection belongs to a device.
func (s *Server) identified(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.anonymous.Remove(c.anonymous) // it does nothing the second time
}

// makeAnonymous undoes identified for a TLS client that has been rejected.
func (s *Server) makeAnonymous(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.connections[c.path.Stream] == c { // otherwise it has already been evicted
		c.anonymous = s.anonymous.PushBack(c)
	}
}

func (s *Server) remove(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(c)
}

func (s *Server) removeLocked(c *connection) {
	s.anonymous.Remove(c.anonymous)
	if s.connections[c.path.Stream] == c {
		delete(s.connections, c.path.Stream)
	}
}

// Connections returns the number of open connections.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.connections)
}

// Send takes a datagram that an endpoint has sent to one of this node's connections, and keeps no part of it. It never
// blocks. If the connection is gone, the sender of a request is told so. The sender is 0 for a response that the node
// has made without an endpoint.
func (s *Server) Send(path wire.ReturnPath, sender ids.Endpoint, datagram []byte) {
	s.mu.Lock()
	c := s.connections[path.Stream]
	s.mu.Unlock()
	if c != nil && c.path.SamePeer(path) {
		c.apply(func(r *relay, now time.Time, out *output) { r.fromEndpoint(now, sender, datagram, out) })
		return
	}
	s.answerInstead(path, sender, datagram, answerForClosedConnection)
}

// ReportUnreachable takes a datagram for a connection at another node that is down. If the datagram expects a response, it
// tells the sender so and returns true. The caller must then not forward the datagram.
func (s *Server) ReportUnreachable(path wire.ReturnPath, sender ids.Endpoint, datagram []byte) bool {
	return s.answerInstead(path, sender, datagram, answerForUnreachableNode)
}

// answerInstead responds to an endpoint's datagram in place of a relay, and reports whether there was a response.
func (s *Server) answerInstead(
	path wire.ReturnPath, sender ids.Endpoint, datagram []byte, answer func(ids.Endpoint, *coap.Message, *output),
) bool {
	var m coap.Message
	var out output
	if coap.Parse(datagram, &m) == nil {
		answer(sender, &m, &out)
	}
	for _, f := range out.forwards {
		s.o.Forward(path, f.to, f.datagram, f.age)
	}
	return len(out.forwards) > 0
}

// Dropped returns the number of messages that were read from devices and could not be delivered to their endpoints.
func (s *Server) Dropped() uint64 { return s.dropped.Load() }

// Rejected returns the number of TLS clients for which Options.Establish has returned a Rejection.
func (s *Server) Rejected() uint64 { return s.rejected.Load() }

// Close stops the listeners, delivers what the devices have already sent, and sends each device a Release. It waits until
// all connections are closed.
func (s *Server) Close() {
	s.stop()
	for _, l := range s.listeners {
		_ = l.Close()
	}
	s.mu.Lock()
	open := slices.Collect(maps.Values(s.connections))
	s.mu.Unlock()
	for _, c := range open {
		c.release()
	}
	s.running.Wait()
}
