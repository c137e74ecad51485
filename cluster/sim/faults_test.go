package sim

import (
	"errors"

	"dormouse/cluster/placement"
	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

// profile is what a run is like. Each kind of fault is left out of some runs:
// what one of them hides is seen without it.
type profile struct {
	length int64 // with faults
	pace   int64 // between two faults
	think  int64 // between two actions of a client

	nodes, clients, keys int
	shards               ids.Shards
	logBytes, partBytes  int
	holdBytes            int
	entryBytes           int
	maxPending           int
	valueBytes           int
	syncTime             int64 // that every sync of every disk takes

	hasSlowDisks bool // at some time
	ordered      bool
	loss, double float64

	crash, points, cuts, parts, pauses, slow, full, moves, suspicion, breaks bool
}

func (w *world) newProfile() profile {
	pick := func(list ...int) int { return list[w.r.IntN(len(list))] }
	often := func() bool { return !w.chance(3) }
	p := profile{
		length: w.between(20*second, 40*second), pace: int64(pick(300, 800, 2000)) * millisecond,
		think: int64(pick(20, 50, 150)) * millisecond,
		nodes: 5, clients: 2, keys: pick(1, 4, 10), shards: ids.Shards(pick(1, 1, 2)),
		logBytes: pick(512, 2<<10, 4<<20), partBytes: pick(200, 2000, 1<<20), holdBytes: pick(1, 4<<10), entryBytes: pick(100, 1<<20),
		maxPending: pick(4, 1000, 1000), valueBytes: pick(10, 100),
		ordered: w.chance(2), loss: float64(pick(0, 0, 1, 5, 20)) / 100, double: float64(pick(0, 1, 10)) / 100,
		crash: often(), points: often(), cuts: often(), parts: often(), pauses: often(), slow: often(), full: w.chance(3),
		moves: often(), suspicion: w.chance(3), breaks: often(),
	}
	return p
}

var errFull = errors.New("sim: the disk is full")

// found founds a cluster on the first node, and starts its clients.
func (w *world) found(holders ring.Holders) {
	for i := range w.profile.nodes {
		m := &machine{w: w, id: ids.Node(i + 1), disk: disk.New(), ahead: map[ids.Shard]uint64{}}
		if w.mutant == forgetfulDisk {
			m.disk.ForgetSyncs()
		}
		w.machines = append(w.machines, m)
	}
	for i, m := range w.machines {
		m.start(i == 0)
	}
	w.wants(holders)
	for range w.profile.clients {
		w.client()
	}
	w.place()
}

// boot founds a cluster, and plans its faults.
func (w *world) boot() {
	w.found(ring.Holders{1, 2, 3})
	w.after(3*second, w.trouble)
	if w.profile.moves { // 1, 3, 5 and 3 nodes, and others in between
		w.after(w.profile.length/4, func() { w.wants(w.some(5)) })
		w.after(w.profile.length/2, func() { w.wants(w.some(3)) })
	}
}

// some nodes, the first of which shall lead.
func (w *world) some(n int) (h ring.Holders) {
	for _, i := range w.r.Perm(len(w.machines))[:n] {
		h = append(h, w.machines[i].id)
	}
	return h
}

func (w *world) wants(h ring.Holders) {
	for _, s := range w.shards() {
		w.want[s] = h
	}
}

// place moves groups towards what is wanted, as the leaders' nodes do.
func (w *world) place() {
	w.after(w.about(300*millisecond), w.place)
	for _, s := range w.shards() {
		for _, l := range w.live() {
			st, ok := l.engine.Status(s)
			if st.Diverged != 0 && w.mutant != forgetfulDisk {
				w.fail("node %d takes its replica of shard %d for diverged", l.m.id, s)
			}
			if !ok || !st.Leads || l.m.paused {
				continue
			}
			move, more := w.nextMove(st)
			if !more {
				continue
			}
			l.engine.ChangePair(s, shards.Change(move.Kind), move.Node, move.Other, func(err error) {
				if l.point() && err == nil {
					w.note(move.String(), nil, uint64(s))
					w.stats.moves++
				}
			})
			l.wake()
		}
	}
}

// nextMove asks the server's planner. The system group is presented as a shard of devices, so that it moves as
// freely as the others; the tests of package placement cover the choice of its voters.
func (w *world) nextMove(st shards.Status) (ring.Move, bool) {
	var c placement.Cluster
	for _, m := range w.machines {
		c.Members = append(c.Members, placement.Member{ID: m.id, Up: m.isUp(), Settled: m.isUp()})
	}
	shard := st.Shard
	st.Shard = 0
	moves := c.Moves(ring.Topology{Shards: []ring.Holders{w.want[shard]}}, placement.Leader{Groups: []shards.Status{st}})
	if len(moves) == 0 {
		return ring.Move{}, false
	}
	moves[0].Shard = shard
	return moves[0], true
}

// resync repairs a replica from its leader, as a node does after damage.
func (w *world) resync(m *machine) {
	list := w.shards()
	s := list[w.r.IntN(len(list))]
	if lead := w.server(s); lead != nil && lead.m != m && m.life != nil && !m.paused {
		m.life.engine.Resync(s, lead.m.id, func() error { return nil }, func(error) {})
		m.life.wake()
	}
}

// trouble does one thing after the other that nobody wants.
func (w *world) trouble() {
	if w.quiet {
		return
	}
	w.after(w.about(w.profile.pace), w.trouble)
	p, m := &w.profile, w.machines[w.r.IntN(len(w.machines))]
	if lead := w.server(ids.Shard(0)); lead != nil && w.chance(3) {
		m = lead.m
	}
	way := [2]ids.Node{m.id, w.machines[w.r.IntN(len(w.machines))].id}
	switch w.r.IntN(14) {
	case 12, 13:
		w.resync(m)
	case 0:
		if p.crash && m.life != nil {
			m.life.die()
			w.bury()
		}
	case 1, 2:
		if p.points && m.life != nil && m.life.fuse == 0 {
			m.life.fuse = 1 + w.r.IntN(40)
		}
	case 3:
		if p.cuts {
			w.cut(way, w.about(3*second))
		}
	case 4:
		if p.cuts { // one hears nobody, or nobody hears it
			out, d := w.chance(2), w.about(3*second)
			for _, o := range w.machines {
				if out {
					w.cut([2]ids.Node{m.id, o.id}, d)
				} else {
					w.cut([2]ids.Node{o.id, m.id}, d)
				}
			}
		}
	case 5:
		if p.parts {
			w.part(w.about(4 * second))
		}
	case 6:
		if p.pauses {
			m.pause()
			w.note("pause", nil, uint64(m.id))
			w.after(w.about(2*second), m.goOn)
		}
	case 7:
		if p.slow {
			w.net.slow[way] = w.about(second)
			w.after(w.about(3*second), func() { delete(w.net.slow, way) })
		}
	case 8:
		if p.full {
			d := m.disk
			d.SetFull(errFull)
			w.after(w.about(2*second), func() { d.SetFull(nil) })
		}
	case 9, 10:
		if p.moves {
			list := w.shards()
			w.want[list[w.r.IntN(len(list))]] = w.some(1 + w.r.IntN(w.profile.nodes))
		}
	case 11:
		if p.suspicion && m.life != nil && !m.paused {
			m.life.engine.Forget(way[1])
			m.life.wake()
		}
		if p.breaks {
			w.net.breaks(way)
		}
	}
}

// cut makes a way carry nothing for so long.
func (w *world) cut(way [2]ids.Node, d int64) {
	if way[0] == way[1] {
		return
	}
	w.note("cut", nil, uint64(way[0]), uint64(way[1]))
	w.net.cut[way] = true
	if w.chance(2) {
		w.net.breaks(way)
	}
	w.after(d, func() { delete(w.net.cut, way) })
}

// part cuts the nodes in two.
func (w *world) part(d int64) {
	side := map[ids.Node]bool{}
	for _, m := range w.machines {
		side[m.id] = w.chance(2)
	}
	for _, a := range w.machines {
		for _, b := range w.machines {
			if side[a.id] != side[b.id] {
				w.cut([2]ids.Node{a.id, b.id}, d)
			}
		}
	}
}

// heal ends all faults.
func (w *world) heal() {
	w.note("heal", nil)
	w.quiet = true
	clear(w.net.cut)
	clear(w.net.slow)
	for _, m := range w.machines {
		m.disk.SetFull(nil)
		if m.life != nil {
			m.life.fuse = 0
		}
		m.isGone = false
		m.goOn()
		m.restart()
	}
}
