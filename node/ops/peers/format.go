package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dormouse/cluster/members"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// mustRead is an ErrFormat where a node does not read what the cluster writes.
func (p *Peers) mustRead(node string, reads format.Range) error {
	if level := p.o.Formats.Level(); !reads.Has(level) {
		return fmt.Errorf("%w: the cluster writes format level %d, but the release on node %s reads only format %v", ErrFormat, level, node, reads)
	}
	return nil
}

// fits says that a node reads what this one writes, and has its lineage. One that does not takes part in
// nothing: it is not spoken to, and what it says is not listened to.
func (p *Peers) fits(n *node) bool {
	return n.Reads.Has(p.o.Formats.Level()) && !p.hasOtherLineage(n)
}

// compare looks at the format levels of a node that gossip told of: where it writes
// a newer level than this one reads, this one must end; the other way round it will.
func (p *Peers) compare(m members.Member) {
	if err := LevelFits(p.o.Formats.Program(), m.Writes); err != nil {
		p.o.Unfit(fmt.Errorf("this node cannot run in the same cluster as node %s: %w", m.Name, err))
		return
	}
	if err := p.mustRead(m.Name, m.Reads); err != nil {
		p.o.Log.Warn("a node cannot take part in the cluster, because its release does not read the cluster's format level", "node", m.ID.String(), "address", m.Addr.String(), "reason", err)
	}
}

// followFormat takes over the level that was agreed on.
func (p *Peers) followFormat() {
	rose, err := p.o.Formats.Refresh()
	switch {
	case errors.Is(err, ErrLevel):
		p.o.Unfit(err)
	case err != nil:
		p.o.Log.Error("the format level cannot be read", "error", err)
	case rose:
		p.o.Log.Info("this node now writes a higher format level", "level", int(p.o.Formats.Level()))
		p.toldLevel = p.o.Formats.Level()
		p.members.SetWrites(p.toldLevel)
		p.setPeers()
	}
	if p.toldLevel == p.o.Formats.Level() {
		return
	}
	if level := p.levelToTell(); level != p.toldLevel {
		p.toldLevel = level
		p.members.SetWrites(level)
	}
}

// levelToTell is the level that this node gossips. A founder that nobody has joined tells the
// oldest one. It may be a node that lost its disk during an upgrade, and all nodes of its
// real cluster that run the earlier release would end if they heard of a newer level.
func (p *Peers) levelToTell() format.Level {
	s, _ := p.engine.Status(ids.System)
	records, err := p.records()
	if err == nil && len(records) <= 1 && len(s.Learners) == 0 && slices.Equal(s.Voters, []ids.Node{p.o.Self.ID}) {
		return p.o.Formats.Program().Oldest
	}
	return p.o.Formats.Level()
}

// Finalize raises the format level of the cluster to the highest one that all of its
// nodes read, and returns it. Older programs cannot come back then. ErrFormat says
// what is in the way.
func (p *Peers) Finalize(ctx context.Context) (format.Level, error) {
	answer, err := p.act(ctx, actFinalize, "")
	if err == nil && len(answer) != 1 {
		err = wire.ErrFields
	}
	if err != nil {
		return 0, err
	}
	return format.Level(answer[0]), nil
}

// NextFormat is the level that Finalize would raise to as far as is known here, or an
// ErrFormat that says what is in the way.
func (p *Peers) NextFormat() (format.Level, error) {
	records, err := p.records()
	if err != nil {
		return 0, err
	}
	return p.nextFormat(records)
}

// nextFormat wants every node to be there: of one that is down nobody knows with
// which program it will come back.
func (p *Peers) nextFormat(records []Record) (format.Level, error) {
	if !p.o.Formats.IsMigrated() {
		return 0, fmt.Errorf("%w: this node is waiting for the system group to record format level %d; try again shortly", ErrFormat, format.LowestInForce)
	}
	for _, r := range records {
		if alive, _ := p.alive(r.ID); !alive && !r.Removed {
			return 0, fmt.Errorf("%w: node %s is down or unreachable; start it or remove it", ErrFormat, r.Name)
		}
	}
	return p.readByAll(records)
}

// readByAll is the newest level that all programs read, as far as is known: a node that
// is not there counts with the program that it had. ErrFormat: it is in force.
func (p *Peers) readByAll(records []Record) (format.Level, error) {
	level, next := p.o.Formats.Level(), p.o.Formats.Program().Newest // of this node, which has a record
	for _, r := range records {
		if r.Removed {
			continue
		}
		reads := r.Reads
		if now, known := p.reads(r.ID); known && now.Newest < reads.Newest {
			reads = now
		}
		if reads.Newest <= level {
			return 0, fmt.Errorf("%w: format level %d is active, and the release on node %s reads format %v; "+
				"there is nothing to finalize until all nodes run a newer release", ErrFormat, level, r.Name, reads)
		}
		next = min(next, reads.Newest)
	}
	return next, nil
}

// ReadByAll is the newest level that the programs of all nodes read, 0 where that is in
// force, and whether any of them reads a newer one: the cluster is being upgraded.
func (p *Peers) ReadByAll() (level format.Level, upgrading bool, err error) {
	records, err := p.records()
	if err != nil {
		return 0, false, err
	}
	inForce := p.o.Formats.Level()
	upgrading = p.o.Formats.Program().Newest > inForce
	for _, r := range records {
		upgrading = upgrading || !r.Removed && r.Reads.Newest > inForce
	}
	if level, err = p.readByAll(records); errors.Is(err, ErrFormat) {
		return 0, upgrading, nil
	}
	return level, upgrading, err
}

// reads is what gossip says of a node's program.
func (p *Peers) reads(n ids.Node) (format.Range, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.nodes[n]
	if m == nil {
		return format.Range{}, false
	}
	return m.Reads, true
}

// finalize is Finalize at the leader of the system group.
func (p *Peers) finalize(ctx context.Context) (format.Level, error) {
	if err := p.decide(ctx); err != nil {
		return 0, err
	}
	defer p.decided()
	records, err := p.records()
	if err != nil {
		return 0, err
	}
	next, err := p.nextFormat(records)
	if err != nil {
		return 0, err
	}
	b := new(wire.Batch)
	RaiseLevel(b, next)
	if err := p.commit(ctx, b); err != nil {
		return 0, err
	}
	p.o.Log.Warn("the format level was raised; older releases can no longer run in this cluster", "level", int(next))
	p.followFormat()
	return next, nil
}

// decide lets one decision be made at a time of what rests on the records of the
// nodes, until decided: no node comes with an older program while the level rises.
func (p *Peers) decide(ctx context.Context) error {
	select {
	case p.deciding <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *Peers) decided() { <-p.deciding }
