package app

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/peers"
)

// openSelf reads who this node is, or makes it somebody. The incarnation is one
// higher with each start, and durable before anybody hears of it: keys between
// nodes are derived from it, and none may be made twice.
func (a *App) openSelf(Options) error {
	self, isFounder, err := peers.ReadSelf(a.store)
	switch {
	case err != nil:
		return err
	case self.ID != 0:
		a.self = self
		a.founder = isFounder
	case a.welcome == nil: // data from before nodes had names, too
		a.self.ID = newNodeID()
		a.founder = true
	}
	a.self.Incarnation++
	b := new(wire.Batch)
	peers.PutSelf(b, a.self, a.founder)
	return a.writeNode(b)
}

func bit(b bool) byte {
	if b {
		return 1
	}
	return 0
}

// name is the node's, as configured or made of its ID.
func (a *App) name() string {
	if a.config.Node != "" {
		return a.config.Node
	}
	return "node-" + a.self.ID.String()
}

// newNodeID draws one that no other node has.
func newNodeID() (n ids.Node) {
	for n == 0 {
		var raw [8]byte
		rand.Read(raw[:]) // never fails (crypto/rand)
		n = ids.Node(binary.BigEndian.Uint64(raw[:]))
	}
	return n
}

// writeNode stores what the node knows of itself.
func (a *App) writeNode(b *wire.Batch) error {
	if err := a.store.Commit([]wire.ShardBatch{{Shard: ids.System, Batch: b}}, true); err != nil {
		return fmt.Errorf("cannot store the node's own record: %w", err)
	}
	return nil
}
