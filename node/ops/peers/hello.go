package peers

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// hello makes sure that the cluster knows this node, and where it is.
func (p *Peers) hello(ctx context.Context) {
	want := Record{ID: p.o.Self.ID, Name: p.o.Name, Zone: p.o.Zone, Addr: p.members.Addr(), Weight: 1, Reads: p.o.Formats.Program()}
	have, found, err := p.record(want.ID)
	if err != nil || found && (have.Removed || have.Name == want.Name && have.Zone == want.Zone && have.Addr == want.Addr && have.Reads == want.Reads) {
		return
	}
	err = p.sayHello(ctx, want)
	if err == nil {
		p.fault.Store(nil)
		p.warnedAbout = ""
	} else if ctx.Err() == nil {
		text := err.Error()
		p.fault.Store(&text)
		if text != p.warnedAbout && time.Now().After(p.warnAfter) {
			p.warnedAbout = text
			p.o.Log.Warn("the cluster has not accepted this node yet", "reason", text)
		}
	}
	if errors.Is(err, ErrFormat) {
		p.o.Unfit(err)
	}
}

func (p *Peers) sayHello(ctx context.Context, r Record) (err error) {
	request := r.append(nodeKey(r.ID))
	if p.o.Replace {
		request = append([]byte{1}, request...)
	} else {
		request = append([]byte{0}, request...)
	}
	records, err := p.records()
	if err != nil {
		return err
	}
	s, _ := p.engine.Status(ids.System)
	switch owner, known := p.Owner(ids.System); {
	case known && owner == p.o.Self.ID, slices.Equal(s.Voters, []ids.Node{p.o.Self.ID}): // other leaders are of another cluster
		return p.takeHello(ctx, request)
	case known && mayGreet(records, r.ID, owner):
		return p.askHello(ctx, owner, request)
	}
	err = errors.New("no other node is reachable")
	for _, n := range p.Others() { // a node that is new knows nobody's group
		if !mayGreet(records, r.ID, n) {
			continue
		}
		err = p.askHello(ctx, n, request)
		if err == nil {
			break
		}
	}
	return err
}

// mayGreet reports whether the node self may send its hello to another node. A node that knows further members of its
// cluster greets only members. A second cluster would accept the hello, and then treat the node's replicas as its own.
func mayGreet(records []Record, self, other ids.Node) bool {
	return listedIn(records, other) || !hasOtherMembers(records, self)
}

func (p *Peers) askHello(ctx context.Context, to ids.Node, request []byte) error {
	ctx, cancel := context.WithTimeout(ctx, helloEvery)
	defer cancel()
	_, err := p.mesh.Call(ctx, to, kindHello, request)
	return retold(err)
}

// Others are the nodes that are there, besides this one, in the order of their IDs.
func (p *Peers) Others() (list []ids.Node) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, n := range p.nodes {
		if n.alive && p.fits(n) {
			list = append(list, id)
		}
	}
	slices.Sort(list)
	return list
}

// takeHello writes a node's record: replace(1) ID(8) record. A node that does not
// lead the system group passes it on to who does.
func (p *Peers) takeHello(ctx context.Context, b []byte) error {
	r, err := parseHello(b)
	if err != nil {
		return err
	}
	s, ok := p.engine.Status(ids.System)
	if !ok || !s.Leads {
		if !ok || s.Leader == 0 || s.Leader == p.o.Self.ID {
			return errors.New("the system group currently has no leader")
		}
		return p.askHello(ctx, s.Leader, b)
	}
	err = p.decide(ctx)
	if err != nil {
		return err
	}
	defer p.decided()
	err = p.mustRead(r.Name, r.Reads)
	if err != nil {
		p.o.Log.Warn("rejected a node as a cluster member", "node", r.ID.String(), "reason", err)
		return err
	}
	records, err := p.records()
	if err != nil {
		return err
	}
	// A replacement is one write, so that no plan is made for a cluster without either node.
	batch := new(wire.Batch)
	for _, other := range records {
		switch {
		case other.ID == r.ID && other.Removed:
			return fmt.Errorf("node %v was removed from the cluster; it can rejoin only with an empty data directory", r.ID)
		case other.ID == r.ID:
			r.Draining = other.Draining
		case other.Name == r.Name && !other.Removed && b[0] == 1:
			if alive, _ := p.alive(other.ID); alive {
				return fmt.Errorf("node %v has the name %q and is still running, so it cannot be replaced", other.ID, r.Name)
			}
			other.Removed = true
			batch.Put(wire.ClassMeta, other.key(), other.append(nil))
		case other.Name == r.Name && !other.Removed:
			return fmt.Errorf("the name %q belongs to node %v; if that node's data is lost, remove that node or start with --replace", r.Name, other.ID)
		}
	}
	batch.Put(wire.ClassMeta, r.key(), r.append(nil))
	return p.commit(ctx, batch)
}

// parseHello reads the record of a hello.
func parseHello(b []byte) (Record, error) {
	if len(b) < 9 {
		return Record{}, wire.ErrFields
	}
	return parseRecord(ids.Node(binary.BigEndian.Uint64(b[1:])), b[9:])
}
