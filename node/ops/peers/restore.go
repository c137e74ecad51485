package peers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// Restore is a node's role in a restore onto several nodes. Its methods are also called before Start.
type Restore interface {
	// Incomplete reports whether the node is waiting for other parts of the backup, and why.
	Incomplete() (why api.Finding, isWaiting bool)
	// Serve responds to CallRestore.
	Serve(request []byte, standing func(ids.Node) Standing) ([]byte, error)
}

// Standing says whether a cluster is waiting for the first start of a node.
type Standing int

const (
	Undetermined Standing = iota // this node does not know the cluster's members yet
	Awaited                      // the node is a member that has never taken part
	NotAwaited                   // the node is no member, or has already taken part
)

// errRestoring rejects an empty node that wants to join an incomplete restore.
var errRestoring = codedError{4, "a node without data cannot join yet"}

func (p *Peers) standing(id ids.Node) Standing {
	if !p.ready.Load() {
		return Undetermined
	}
	records, err := p.records()
	if err != nil || len(records) == 0 {
		return Undetermined
	}
	isMember := slices.ContainsFunc(records, func(r Record) bool { return r.ID == id && !r.Removed })
	votes := slices.ContainsFunc(p.statuses(false), func(s shards.Status) bool { return slices.Contains(s.Voters, id) })
	if _, wasSeen := p.upSince.Load(id); isMember && !votes && !wasSeen {
		return Awaited
	}
	return NotAwaited
}

// checkRestoreIsComplete returns errRestoring while this node is waiting for other parts of a backup.
func (p *Peers) checkRestoreIsComplete() error {
	if p.o.Restore != nil {
		if why, isWaiting := p.o.Restore.Incomplete(); isWaiting {
			return fmt.Errorf("%w. %s", errRestoring, why.Error())
		}
	}
	return nil
}

// CallRestore sends a request to Options.Restore at the node with a gossip address. It works before Start.
func (p *Peers) CallRestore(ctx context.Context, address string, request []byte) ([]byte, error) {
	address, err := streamAddress(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askEach)
	defer cancel()
	c, err := p.dialAsStranger(ctx, address)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Call(ctx, kindRestore, request)
}

// dialAsStranger connects with a random node ID, which works whatever the other node remembers about this one.
func (p *Peers) dialAsStranger(ctx context.Context, address string) (*stream.Client, error) {
	return stream.Dial(ctx, address, stream.DialOptions{
		Self: wire.Node{ID: ids.Node(rand.Uint64() | 1), Incarnation: 1}, Cluster: p.o.Cluster, Identity: p.o.Identity,
	})
}

// A restored cluster has the keys of the old cluster, and often its name and addresses. Its nodes recognize each
// other by their lineage, which is a random number in the upper bits of the topology's version. The lineage of
// any other cluster is 0.
const lineageShift = 32

// PutRestoredCluster adds the first members and the first topology of a restored cluster to a batch for the system
// group. It gives the cluster a new lineage.
func PutRestoredCluster(b *wire.Batch, members []Record, t ring.Topology) {
	for _, r := range members {
		b.Put(wire.ClassMeta, r.key(), r.append(nil))
	}
	t.Version = (1+rand.Uint64N(1<<30))<<lineageShift | 1
	b.Put(wire.ClassMeta, topologyKey, t.Append(nil))
}

// hasOtherLineage reports whether a node's gossip shows that it belongs to another copy of the cluster.
func (p *Peers) hasOtherLineage(n *node) bool {
	t := p.place.topology.Load()
	return t != nil && n.Topology != 0 && n.Topology>>lineageShift != t.Version>>lineageShift
}

// isOutsider is hasOtherLineage for callers that must not wait for p.mu.
func (p *Peers) isOutsider(id ids.Node) bool {
	outsiders := p.outsiders.Load()
	return outsiders != nil && slices.Contains(*outsiders, id)
}

var errOutsider = errors.New("the nodes belong to different clusters, one of which was restored from a backup")

// selfKey is the key of a node's record about itself, in wire.ClassNode. The value is
// version(1) ID(8) incarnation(8) founder(1).
const (
	selfKey     = "self"
	selfVersion = 1
)

// PutSelf adds a node's record about itself to a batch for the system group. Only a founder creates the Raft
// groups that it lacks.
func PutSelf(b *wire.Batch, self wire.Node, isFounder bool) {
	var founder byte
	if isFounder {
		founder = 1
	}
	b.Put(wire.ClassNode, []byte(selfKey), append(self.Append([]byte{selfVersion}), founder))
}

// ReadSelf returns what PutSelf has stored. The node's ID is 0 if there is no such record.
func ReadSelf(state wire.Reader) (self wire.Node, isFounder bool, err error) {
	value, found, err := state.Get(ids.System, wire.ClassNode, []byte(selfKey), nil)
	if err != nil {
		return wire.Node{}, false, fmt.Errorf("cannot read the node's identity: %w", err)
	}
	if !found {
		return wire.Node{}, false, nil
	}
	f := wire.NewFields(value)
	version := f.Byte()
	self = wire.Node{ID: ids.Node(f.Uint64()), Incarnation: f.Uint64()}
	isFounder = f.Byte() == 1
	if f.Err() != nil || version != selfVersion || self.ID == 0 {
		return wire.Node{}, false, fmt.Errorf("the node's stored identity record (%x) is malformed", value)
	}
	return self, isFounder, nil
}
