package shards

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// maxIncoming is the maximum number of shard snapshots that a node fetches or installs at the same time. More would
// only tie up the senders' snapshots and logs for longer, because all transfers share one rate limit.
const maxIncoming = 2

// stateOffer is a leader's offer of a shard snapshot (a Raft MsgSnap), which is queued until this node has the capacity
// for another transfer.
type stateOffer struct {
	group *group
	msg   pb.Message
}

// queueOffer queues a Raft leader's offer of a snapshot until this node can fetch it. It replaces any earlier offer for
// the same group.
func (e *Engine) queueOffer(g *group, msg pb.Message) {
	switch i := slices.IndexFunc(e.offers, func(o stateOffer) bool { return o.group == g }); {
	case i >= 0:
		e.offers[i].msg = msg
	case slices.Contains(g.log.conf.Voters, uint64(e.o.Self)):
		// A voter goes to the front of the queue, because the group's majority may depend on it.
		e.offers = slices.Insert(e.offers, 0, stateOffer{g, msg})
	default:
		e.offers = append(e.offers, stateOffer{g, msg})
	}
}

// acceptOffers starts fetching the snapshots that Raft leaders have offered to this node. Offers beyond the limit on
// concurrent transfers stay queued. Outdated or unusable offers are discarded.
func (e *Engine) acceptOffers() error {
	if len(e.offers) == 0 {
		return nil
	}
	running := 0
	for _, g := range e.list {
		if g.fetching || g.away {
			running++
		}
	}
	waiting := e.offers[:0]
	for _, o := range e.offers {
		switch g := o.group; {
		case e.groups[g.shard] != g, g.fetching, g.away, g.isDiverged(), o.msg.Term < g.log.hard.Term, o.msg.Snapshot.Metadata.Index <= g.log.applied.index:
		case running >= maxIncoming && g.shard != ids.System:
			// The system group never waits, because a node cannot work without it.
			waiting = append(waiting, o)
		default:
			if err := e.catchUp(g); err != nil { // a transfer compares the stored state
				return err
			}
			e.startFetch(g, o.msg)
			running++
		}
	}
	clear(e.offers[len(waiting):])
	e.offers = waiting
	return nil
}
