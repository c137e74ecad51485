package route

import (
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Shell is what takes datagrams to endpoints (actors/shell).
type Shell interface {
	Take() *endpoint.Datagram
	Deliver(to shell.Destination, d *endpoint.Datagram) bool
}

// Router sorts datagrams of plain CoAP. It is used by one goroutine; make one
// for each receiver.
type Router struct {
	Shell Shell
	Key   ids.Key
	// Answer sends a stateless answer; it is called on the receiver's
	// goroutine and owns payload until it returns.
	Answer func(path wire.ReturnPath, payload []byte)
	// Count is told of every fault.
	Count func(intake.Fault)
	// Refused, where set, is told of a message for which there is no owner, and of a datagram
	// that is of DTLS: then there is no message. It may keep nothing.
	Refused func(path wire.ReturnPath, m *coap.Message, fault intake.Fault)
	// Deregistering, if set, is called for each De-register that arrives at this node. It must not block.
	Deregistering func(path wire.ReturnPath, id ids.Endpoint)
	// Download, where set, takes requests for firmware. It may keep nothing, and must not block.
	Download func(path wire.ReturnPath, m *coap.Message)

	// Registers, where set, takes them while the node is behind.
	Registers *RegisterQueue
	// Announcements, where set, keeps a device's datagrams behind its Register or Update. All routers of a node
	// share it.
	Announcements *Announcements

	spare   *endpoint.Datagram // refused datagrams are read into the same memory
	scratch []byte
	reply   coap.Message
}

// Receive takes one datagram, which it does not keep.
func (r *Router) Receive(path wire.ReturnPath, payload []byte) { r.take(path, payload, 0, nil) }

// ReceiveAfter is Receive for a datagram that has waited in the socket's buffer for the given time.
func (r *Router) ReceiveAfter(waited time.Duration, path wire.ReturnPath, payload []byte) {
	r.take(path, payload, waited, nil)
}

// Forwarded is Receive for one that has crossed links between nodes. A signpost
// that was followed there is not looked for again.
func (r *Router) Forwarded(f *wire.Forward) { r.take(f.Path, f.Datagram, 0, f) }

// take is told of the forwarded datagram, nil for one that came in here.
func (r *Router) take(path wire.ReturnPath, payload []byte, waited time.Duration, f *wire.Forward) {
	if r.spare == nil {
		r.spare = r.Shell.Take()
	}
	d := r.spare
	if err := d.Parse(path, payload); err != nil {
		r.malformed(d, err)
		return
	}
	if path.IsStream() {
		r.takeFromStream(d, f)
		return
	}
	to, fault := r.destination(&d.Message, path)
	if fault == intake.Ping && !path.Bootstrap() { // it is answered here, and then wakes its device's queue
		if f == nil {
			r.refuse(path, &d.Message, fault)
		}
		to, fault = shell.ToSign(wire.AddressSign(path.Peer)), intake.None
	}
	if fault != intake.None {
		if r.Download != nil && intake.IsDownload(&d.Message, fault) {
			r.Download(path, &d.Message)
			return
		}
		r.refuse(path, &d.Message, fault)
		return
	}
	if f != nil {
		to = forwarded(d, to, f)
	} else if !path.Bootstrap() {
		to = r.followAnnouncements(d, to)
	}
	markIfLate(d, waited)
	r.spare = nil
	if !r.Registers.hold(r.Key, d) && !r.Shell.Deliver(to, d) {
		r.Count(intake.Overload)
	}
}

// takeFromStream delivers a message from a TCP connection. The node of the connection has already found its endpoint,
// and has answered what needs none.
func (r *Router) takeFromStream(d *endpoint.Datagram, f *wire.Forward) {
	to := forwarded(d, shell.ToEndpoint(f.Endpoint), f)
	r.spare = nil
	isHeld := !d.Path.Secure() && r.Registers.hold(r.Key, d) // a device with a certificate has waited for its handshake
	if !isHeld && !r.Shell.Deliver(to, d) {
		r.Count(intake.Overload)
	}
}

// followAnnouncements records d if it announces its sender's address. If d is instead routed by its address, and that
// address has an unanswered announcement, it returns the endpoint of the announcement as d's destination.
func (r *Router) followAnnouncements(d *endpoint.Datagram, to shell.Destination) shell.Destination {
	if to == shell.ToSign(wire.AddressSign(d.Path.Peer)) {
		id, found := r.Announcements.find(d.Path)
		if !found {
			return to
		}
		d.Endpoint, d.Hinted = id, true
		return to.Found(id, true)
	}
	switch target, _ := intake.Sort(&d.Message); target {
	case intake.Register:
		id, _ := named(r.Key, &d.Message)
		r.Announcements.add(d.Path, &d.Message, id)
	case intake.Update:
		r.Announcements.add(d.Path, &d.Message, intake.Location(&d.Message).Endpoint)
	case intake.Deregister:
		if r.Deregistering != nil {
			r.Deregistering(d.Path, intake.Location(&d.Message).Endpoint)
		}
	}
	return to
}

// forwarded keeps with d what the nodes before found out, and says where it goes.
func forwarded(d *endpoint.Datagram, to shell.Destination, f *wire.Forward) shell.Destination {
	d.Hops, d.Endpoint, d.Hinted = f.Hops, f.Endpoint, f.Hinted
	if f.Waited > 0 {
		d.Arrived, d.Late = time.Now().Add(-f.Waited), f.Late()
	}
	if f.Endpoint == 0 {
		return to
	}
	return to.Found(f.Endpoint, f.Hinted)
}

// markIfLate backdates a datagram that has waited for long in the socket's buffer, as it does while the process is
// stopped. Its device may have retransmitted it to another node in the meantime.
func markIfLate(d *endpoint.Datagram, waited time.Duration) {
	if waited >= wire.LateAfter {
		d.Arrived, d.Late = time.Now().Add(-waited), true
	}
}

// TooLong answers a datagram of which only the beginning is here: 4.13 to a
// request, by its header and token alone.
func (r *Router) TooLong(path wire.ReturnPath, payload []byte) {
	r.Count(intake.Truncated)
	if m, ok := parseHeader(payload); ok && m.Type == coap.Confirmable && m.Code.IsRequest() {
		r.send(path, &m, intake.Truncated)
	}
}

// parseHeader reads only the fixed header and the token of a CoAP message (RFC 7252 section 3).
func parseHeader(payload []byte) (m coap.Message, ok bool) {
	if len(payload) < 4 || payload[0]>>6 != 1 || int(payload[0]&15) > min(8, len(payload)-4) {
		return m, false
	}
	m = coap.Message{Type: coap.Type(payload[0] >> 4 & 3), Code: coap.Code(payload[1]), MessageID: uint16(payload[2])<<8 | uint16(payload[3])}
	m.Token = payload[4 : 4+int(payload[0]&15)]
	return m, true
}

// malformed rejects what is no message (RFC 7252 section 3, 4.2, 4.3).
func (r *Router) malformed(d *endpoint.Datagram, err error) {
	fault := intake.Malformed
	if errors.Is(err, coap.ErrVersion) {
		fault = intake.NotCoAP
	}
	r.Count(fault)
	if fault == intake.NotCoAP && r.Refused != nil {
		if _, _, _, err := dtlsrec.ParseHeader(d.Raw(), 0); err == nil {
			r.Refused(d.Path, nil, fault)
		}
	}
	if fault == intake.Malformed && d.Message.Type == coap.Confirmable {
		r.send(d.Path, &d.Message, fault)
	}
}

// destination is the owner of a message, or why it has none.
func (r *Router) destination(m *coap.Message, path wire.ReturnPath) (shell.Destination, intake.Fault) {
	target, fault := sort(m, path)
	switch target {
	case intake.Register, intake.Bootstrap, intake.Pack:
		id, fault := named(r.Key, m)
		return shell.ToEndpoint(id), fault
	case intake.Update, intake.Deregister:
		return shell.ToEndpoint(intake.Location(m).Endpoint), intake.None
	case intake.Send, intake.Empty:
		return shell.ToSign(wire.AddressSign(path.Peer)), intake.None
	case intake.Response:
		return responseOwner(m)
	}
	return shell.Destination{}, fault
}

func sort(m *coap.Message, path wire.ReturnPath) (intake.Target, intake.Fault) {
	if path.Bootstrap() {
		return intake.SortBootstrap(m)
	}
	return intake.Sort(m)
}

func responseOwner(m *coap.Message) (shell.Destination, intake.Fault) {
	token, err := ids.ParseToken(m.Token)
	if err != nil {
		return shell.Destination{}, intake.StrangeToken
	}
	return shell.ToHandle(token), intake.None
}

// named is the endpoint whose name a request gives.
func named(key ids.Key, m *coap.Message) (ids.Endpoint, intake.Fault) {
	for i := range m.Options {
		if o := &m.Options[i]; o.ID == coap.OptUriQuery && len(o.Value) > 3 && string(o.Value[:3]) == "ep=" {
			return key.Endpoint(string(o.Value[3:])), intake.None
		}
	}
	return 0, intake.NoEndpointName
}

// refuse answers a message without owner.
func (r *Router) refuse(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
	if !intake.Discovers(m, fault) {
		r.Count(fault)
		if r.Refused != nil && m.Code.IsRequest() {
			r.Refused(path, m, fault)
		}
	}
	r.send(path, m, fault)
}

func (r *Router) send(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
	if !intake.Refuse(m, fault, &r.reply) {
		return
	}
	if out, err := r.reply.Append(r.scratch[:0]); err == nil {
		r.scratch = out
		r.Answer(path, out)
	}
}

// Stray answers a datagram whose owner does not exist, statelessly: 4.04 to a
// request, a Reset to a response (RFC 7641 section 3.6: that ends an
// observation), silence to anything else and to a sealed one.
func Stray(d *endpoint.Datagram) []byte {
	m := &d.Message
	if d.Sealed {
		return nil
	}
	var reply coap.Message
	switch {
	case m.Code.IsRequest():
		intake.Answer(m, coap.NotFound, &reply)
	case m.Code.IsResponse() && (m.Type == coap.Confirmable || m.Type == coap.NonConfirmable):
		reply = coap.Message{Type: coap.Reset, MessageID: m.MessageID}
	default:
		return nil
	}
	out, err := reply.Append(nil)
	if err != nil {
		return nil
	}
	return out
}
