package members

import (
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// doubleFor is how long a node with a duplicate name is still reported after its last attempt to join the cluster. It
// spans several retry intervals, so the node is reported for as long as it keeps trying.
const doubleFor = 4 * contestRetry

// double is a node that the gossip protocol rejects because an existing member has the same name.
type double struct {
	Member
	first, heard time.Time
}

// movedWithin is the grace period for a member that has changed its address. During this time, a
// conflict with its own old address is not reported as a duplicate.
const movedWithin = 10 * time.Second

func (d double) hear(m Member, now time.Time) double {
	if d.Addr != m.Addr || now.Sub(d.heard) >= doubleFor {
		d.first = now
	}
	return double{m, d.first, now}
}

// Doubles returns the nodes whose name or ID is already used by another cluster member, sorted by name. A duplicate
// name is detected only if the new node tries to join the cluster through this node.
func (m *Members) Doubles() (list []Member) {
	t := m.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range t.doubles {
		switch member := t.latest[d.Name].member; {
		case time.Since(d.heard) >= doubleFor:
		case d.ID != member.ID:
			list = append(list, d.Member)
		case d.heard.Sub(d.first) >= movedWithin:
			list = append(list, d.Member, member)
		}
	}
	byID := map[ids.Node][]Member{}
	for _, s := range t.latest {
		if s.present {
			byID[s.member.ID] = append(byID[s.member.ID], s.member)
		}
	}
	for _, twins := range byID {
		if len(twins) > 1 {
			list = append(list, twins...)
		}
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	return list
}
