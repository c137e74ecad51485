package shards

import (
	"slices"

	"go.etcd.io/raft/v3"

	"dormouse/codec/ids"
)

// maxSilentTicks is the number of ticks for which a member may fail to respond to its leader before it
// counts as lagging.
const maxSilentTicks = 3 * heartbeatTicks

// updateBehind records which members of the Raft group could not help to commit a new entry right now,
// because they are silent or lag too far. It is called once per tick.
func (g *group) updateBehind() {
	var behind []ids.Node
	var silent map[uint64]int
	if g.leads && !g.single() {
		g.node.WithProgress(func(id uint64, _ raft.ProgressType, p progress) {
			if ids.Node(id) == g.engine.o.Self {
				return
			}
			if !p.RecentActive {
				if silent == nil {
					silent = map[uint64]int{}
				}
				silent[id] = g.silentMembers[id] + 1
			}
			if silent[id] > maxSilentTicks || p.State != stateReplicate || p.Match < g.log.head.index || p.Match+maxBehind < g.log.last() {
				behind = append(behind, ids.Node(id))
			}
		})
	}
	g.silentMembers = silent
	if !slices.Equal(behind, g.behind) {
		g.behind, g.told = behind, published{} // makes the next pass publish the status again
	}
}
