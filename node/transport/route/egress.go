package route

import (
	"bytes"
	"sync"
	"sync/atomic"

	"dormouse/actors/endpoint"
	"dormouse/actors/shell"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/transport/coaptcp"
	"dormouse/node/transport/ingress"
)

// Peers is what an [Egress] needs from the other nodes of the cluster.
type Peers interface {
	// Forward sends a datagram or a routing hint to another node, without any guarantee of delivery.
	Forward(to ids.Node, f wire.Forward) bool
	// Successor returns the node that now has the sockets of the given node. That is usually the node itself.
	Successor(ids.Node) ids.Node
	IsDown(ids.Node) bool
}

// Egress sends datagrams to devices. A datagram leaves from a UDP socket or a TCP connection of this node, or is forwarded
// to the node at which the device's messages arrive. Set the exported fields before the first datagram; after that, an
// Egress is safe for concurrent use.
type Egress struct {
	Shell         *shell.Shell
	Sockets       *ingress.Sockets // nil if the node has no UDP listener
	Streams       *atomic.Pointer[coaptcp.Server]
	Announcements *Announcements

	Peers Peers // nil if the node runs alone
	Self  ids.Node
	// IsDirect lets this node answer from its own socket if that has the same address as the other node's.
	IsDirect bool

	// Tap and Sending are for tests, and usually nil. Tap receives all datagrams, and Sending those of DTLS.
	Tap     func(wire.ReturnPath, []byte)
	Sending func([]byte)

	direct atomic.Uint64
}

// SentDirectly returns the number of datagrams that this node has sent to devices whose messages arrive at another node.
func (e *Egress) SentDirectly() uint64 { return e.direct.Load() }

// PathNode is the node in the return paths of what comes in here.
func (e *Egress) PathNode() ids.Node {
	if e.Peers == nil {
		return 0
	}
	return e.Self
}

// sharedPort is the local port that paths of the listener tell other nodes, which
// may answer from it: 0 where they shall not.
func (e *Egress) sharedPort(listener uint8) uint16 {
	if e.Peers == nil || !e.IsDirect {
		return 0
	}
	return e.Sockets.PortOf(listener)
}

// Answer sends one stateless answer.
func (e *Egress) Answer(path wire.ReturnPath, payload []byte) {
	e.audit(path, payload)
	if e.sendBack(shell.Out{Path: path, Payload: payload}) || e.Sockets == nil {
		return
	}
	e.Announcements.Sending(path, payload)
	_ = e.Sockets.Send([]ingress.Out{{Path: path, Payload: payload}}) // ErrClosed: nobody waits any more
}

// Send sends what a turn of the shell set free, in one call.
func (e *Egress) Send(list []shell.Out) {
	out := outs.Get().(*[]ingress.Out)
	for _, o := range list {
		e.audit(o.Path, o.Payload)
		if !e.sendBack(o) {
			*out = append(*out, ingress.Out{Path: o.Path, Payload: o.Payload})
		}
	}
	e.flush(out)
	outs.Put(out)
}

// flush sends datagrams from this node's sockets, and empties the list for its next use.
func (e *Egress) flush(out *[]ingress.Out) {
	for i := range *out {
		e.Announcements.Sending((*out)[i].Path, (*out)[i].Payload)
	}
	if len(*out) > 0 && e.Sockets != nil {
		_ = e.Sockets.Send(*out) // as in Answer
	}
	clear(*out)
	*out = (*out)[:0]
}

// sendBack gives a datagram to the node that has its socket, if that is another
// one, and this one has not the same (IsDirect). While that is down the
// datagram is lost, as on any way to the device. It also takes a datagram for one of
// this node's TCP connections. The caller sends all others from a UDP socket.
func (e *Egress) sendBack(o shell.Out) bool {
	path, payload, news := o.Path, o.Payload, o.News
	if e.Peers != nil && path.Node != e.Self && !path.IsStream() {
		path.Node = e.Peers.Successor(path.Node)
	}
	if e.Peers == nil || path.Node == 0 || path.Node == e.Self {
		if news != nil {
			e.Shell.Remember(news.Sign, news.Endpoint)
		}
		if path.IsStream() {
			e.sendToStream(path, o.Endpoint, payload)
		}
		return path.IsStream()
	}
	if e.reportsUnreachableStream(o) {
		return true
	}
	f := wire.Forward{Kind: wire.ToIngress, DTLS: path.Secure(), Path: path, Endpoint: o.Endpoint, Datagram: payload}
	if news != nil {
		f.Endpoint = news.Endpoint
		f.SetSign(news.Sign)
	}
	if e.IsDirect && !o.AwaitedByIngress && e.Sockets != nil && e.Sockets.Has(path) {
		e.direct.Add(1)
		f.Datagram = nil
		if news != nil {
			e.Peers.Forward(path.Node, f)
		}
		return false
	}
	e.Peers.Forward(path.Node, f)
	return true
}

// Disowned tells the node of the path that it remembers the sign wrongly.
func (e *Egress) Disowned(path wire.ReturnPath, sign wire.Sign) {
	f := wire.Forward{Kind: wire.ToIngress, DTLS: path.Secure(), Path: path}
	f.SetSign(sign)
	e.Peers.Forward(path.Node, f)
}

// told takes the news that an answer brings, and reports that there is nothing
// else in it.
func (e *Egress) told(f *wire.Forward) (nothing bool) {
	nothing = len(f.Datagram) == 0
	switch {
	case f.Endpoint != 0:
		e.Shell.Remember(f.Sign(), f.Endpoint)
	case nothing:
		e.Shell.Forget(f.Sign())
	}
	return nothing
}

// audit tells a test what leaves.
func (e *Egress) audit(path wire.ReturnPath, payload []byte) {
	if e.Tap != nil {
		e.Tap(path, payload)
	}
	if e.Sending != nil && path.Secure() && !path.IsStream() {
		e.Sending(payload)
	}
}

var outs = sync.Pool{New: func() any { return new([]ingress.Out) }}

// sendToStream passes a datagram from an endpoint to one of this node's TCP connections.
func (e *Egress) sendToStream(path wire.ReturnPath, sender ids.Endpoint, datagram []byte) {
	if server := e.Streams.Load(); server != nil {
		server.Send(path, sender, datagram)
	}
}

// reportsUnreachableStream tells the sender of a datagram if its TCP connection is at another node that is down, and
// reports whether it has done so. The datagram must then not be forwarded.
func (e *Egress) reportsUnreachableStream(o shell.Out) bool {
	server := e.Streams.Load()
	if !o.Path.IsStream() || server == nil || !e.Peers.IsDown(o.Path.Node) {
		return false
	}
	return server.ReportUnreachable(o.Path, o.Endpoint, o.Payload)
}

// SendBlocks sends blocks of firmware images to the devices that requested them. A block for unencrypted CoAP
// is sent directly. A block for DTLS is handed to the actor that holds the device's session, which encrypts
// it. Errors are ignored, because the device repeats its request.
func (e *Egress) SendBlocks(answers []endpoint.DownloadAnswer) {
	out := outs.Get().(*[]ingress.Out)
	for _, answer := range answers {
		if to := answer.Client; to.Endpoint != 0 {
			_ = e.Shell.Post(to.Endpoint, &endpoint.DownloadAnswer{Client: to, Message: bytes.Clone(answer.Message)})
		} else {
			*out = append(*out, ingress.Out{Path: to.Path, Payload: answer.Message})
		}
	}
	e.flush(out)
	outs.Put(out)
}
