package shards

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// maxIncoming limits the states that a node fetches or installs at a time. More would not be faster, because they
// share the transfer rate, but each would keep a snapshot and a log on its sender for longer. The system group does
// not wait for its turn, because a node cannot work without it.
const maxIncoming = 2

// stateOffer is a leader's MsgSnap that is waiting for its turn.
type stateOffer struct {
	group *group
	msg   pb.Message
}

// queueOffer adds an offer to the queue, or replaces the group's earlier offer. The offer to a voter goes to the
// front, because a majority may depend on it.
func (e *Engine) queueOffer(g *group, msg pb.Message) {
	switch i := slices.IndexFunc(e.offers, func(o stateOffer) bool { return o.group == g }); {
	case i >= 0:
		e.offers[i].msg = msg
	case slices.Contains(g.log.conf.Voters, uint64(e.o.Self)):
		e.offers = slices.Insert(e.offers, 0, stateOffer{g, msg})
	default:
		e.offers = append(e.offers, stateOffer{g, msg})
	}
}

// acceptOffers starts as many of the waiting transfers as maxIncoming allows, and forgets outdated offers.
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
