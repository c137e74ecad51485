package health

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/codec/ids"
)

// partners holds a symmetric relation between nodes.
type partners map[ids.Node][]ids.Node

func (p partners) add(a, b ids.Node) {
	if !slices.Contains(p[a], b) {
		p[a], p[b] = append(p[a], b), append(p[b], a)
	}
}

// BrokenChannels returns the broken channels from a node to the running members.
func (m Model) BrokenChannels(id ids.Node) []Broken {
	return slices.DeleteFunc(slices.Clone(m.Reports[id].Broken), func(b Broken) bool { return !m.isRunning(b.To) })
}

// CutOff returns the running members with which a node cannot replicate. The caller must not change the result.
func (m Model) CutOff(id ids.Node) []ids.Node { return m.cuts[id] }

// isBlamedForChannel attributes each broken channel to the end that has trouble with more nodes, or else to both.
func (m Model) isBlamedForChannel(id ids.Node) bool {
	return slices.ContainsFunc(m.troubles[id], func(other ids.Node) bool { return len(m.troubles[id]) >= len(m.troubles[other]) })
}

// chooseYielding picks at least one end of each broken link, so that the remaining nodes all reach each other. If
// both ends of a link led shards, neither could serve all devices.
func (m Model) chooseYielding() map[ids.Node]bool {
	order := slices.SortedFunc(maps.Keys(m.cuts), func(a, b ids.Node) int {
		return cmp.Or(cmp.Compare(m.Handicap(a, ids.System), m.Handicap(b, ids.System)), cmp.Compare(a, b))
	})
	yielding := map[ids.Node]bool{}
	for _, id := range order {
		for _, other := range m.cuts[id] {
			yielding[other] = yielding[other] || !yielding[id]
		}
	}
	return yielding
}
