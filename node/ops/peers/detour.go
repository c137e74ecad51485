package peers

import (
	"bytes"
	"context"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// maxDetoured limits the datagrams that have arrived over the mesh and wait to be handled. Further ones are dropped.
const maxDetoured = 4096

// maxProbedDatagram fits into a frame of a probe's size. Nothing shows that UDP can carry a longer datagram.
const maxProbedDatagram = 1250

// detour carries the datagrams of devices over the mesh while UDP does not reach a node.
type detour struct {
	nodes   sync.Map // for the ids.Node of each node that responds to probes, whether UDP is avoided
	arrived chan detoured
	mu      sync.Mutex // makes the link and the detour take turns in Options.Datagrams
}

type detoured struct {
	from  wire.Node
	frame []byte
}

// Forward sends a datagram of a device to another node; see link.Send.
func (p *Peers) Forward(to ids.Node, fwd wire.Forward) bool {
	avoidsUDP, hasDetour := p.detour.nodes.Load(to)
	needsDetour := hasDetour && (avoidsUDP.(bool) || len(fwd.Datagram) > maxProbedDatagram)
	if !needsDetour || fwd.Hops >= wire.MaxHops || fwd.Path.IsZero() || len(fwd.Datagram) > wire.MaxForwarded {
		return p.link.Send(to, fwd) // it also counts the datagrams that are invalid
	}
	fwd.Hops++
	return p.mesh.Send(to, fwd.Append([]byte{frameDatagram}))
}

// queue does not wait, because Raft's messages follow on the same connection.
func (d *detour) queue(from wire.Node, frame []byte) {
	select {
	case d.arrived <- detoured{from, bytes.Clone(frame)}:
	default:
	}
}

func (p *Peers) deliverDetoured(ctx context.Context) {
	for {
		select {
		case d := <-p.detour.arrived:
			fwd, _, err := wire.ParseForward(d.frame)
			if err != nil {
				p.o.Log.Warn("cannot read a datagram from another node", "node", d.from.ID.String(), "error", err)
				continue
			}
			p.deliver(d.from, []wire.Forward{fwd})
		case <-ctx.Done():
			return
		}
	}
}

func (p *Peers) deliver(from wire.Node, batch []wire.Forward) {
	p.detour.mu.Lock()
	defer p.detour.mu.Unlock()
	p.o.Datagrams(from, batch)
}
