package members

import (
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// doubleFor is how long a second node with a member's name is listed after its last word. While
// it runs, it asks its join list every contestRetry.
const doubleFor = 4 * contestRetry

// double is a node that gossip refuses, because a member has its name.
type double struct {
	Member
	first, heard time.Time
}

// movedWithin is how long a member that has moved may contest its own old address.
const movedWithin = 10 * time.Second

func (d double) hear(m Member, now time.Time) double {
	if d.Addr != m.Addr || now.Sub(d.heard) >= doubleFor {
		d.first = now
	}
	return double{m, d.first, now}
}

// Doubles are the nodes that want to join under the name of a member, by name. Only the nodes
// of their join lists hear of them. Of two nodes with one ID, both are listed, whatever their names.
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
