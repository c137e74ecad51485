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
// because they are silent or lag too far. It is called once per tick, and after a change of the members.
func (g *group) updateBehind() {
	var behind, stalled []ids.Node
	var standstills map[ids.Node]standstill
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
				n := ids.Node(id)
				behind = append(behind, n)
				if standstills == nil {
					standstills = map[ids.Node]standstill{}
				}
				standstills[n] = g.standstills[n].tick(p.Match)
				if standstills[n].ticks >= stalledTicks {
					stalled = append(stalled, n)
				}
			}
		})
	}
	g.silentMembers = silent
	g.standstills = standstills
	if !slices.Equal(behind, g.behind) || !slices.Equal(stalled, g.stalled) {
		g.behind = behind
		g.stalled = stalled
		g.told = published{} // makes the next pass publish the status again
	}
}

const stalledTicks = 300

// standstill tracks for how many ticks a lagging Raft member has made no progress. match is the index of the last log
// entry that the member has acknowledged.
type standstill struct {
	match uint64
	ticks int
}

func (s standstill) tick(match uint64) standstill {
	if match != s.match {
		return standstill{match: match}
	}
	return standstill{match, s.ticks + 1}
}
