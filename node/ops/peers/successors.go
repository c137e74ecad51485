package peers

import (
	"bytes"
	"encoding/binary"

	"dormouse/codec/ids"
)

// Successor returns the node that now has the device sockets of the given node. That is the node itself until it
// has been removed and has stopped. From then on, it is the member with the same name, or 0 if there is none.
func (p *Peers) Successor(id ids.Node) ids.Node {
	if all := p.successors.Load(); all != nil {
		if successor, isGone := (*all)[id]; isGone {
			return successor
		}
	}
	return id
}

// followSuccessors updates the results of Successor.
func (p *Peers) followSuccessors() {
	records, err := p.records()
	if err != nil {
		return // placeOnce logs the error
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.successors.Store(new(successorsOf(records, func(id ids.Node) bool {
		n := p.nodes[id]
		return id == p.o.Self.ID || n != nil && n.alive && p.fits(n)
	})))
}

func successorsOf(records []Record, isRunning func(ids.Node) bool) map[ids.Node]ids.Node {
	members := map[string]ids.Node{}
	successors := map[ids.Node]ids.Node{}
	for _, r := range records {
		if !r.Removed {
			members[r.Name] = r.ID
		}
	}
	for _, r := range records {
		if r.Removed && !isRunning(r.ID) {
			successors[r.ID] = members[r.Name]
		}
	}
	return successors
}

// MarkRemoved returns the stored record of a node with that node marked as removed. It returns nil if the key, which
// belongs to wire.ClassMeta in the system group, is not that of a node.
func MarkRemoved(key, value []byte) ([]byte, error) {
	id, isNode := bytes.CutPrefix(key, nodePrefix)
	if !isNode || len(id) != 8 {
		return nil, nil
	}
	r, err := parseRecord(ids.Node(binary.BigEndian.Uint64(id)), value)
	if err != nil {
		return nil, err
	}
	r.Removed = true
	return r.append(nil), nil
}
