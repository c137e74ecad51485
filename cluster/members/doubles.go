package members

import (
	"slices"
	"strings"
	"time"
)

// doubleFor is how long a second node with a member's name is listed after its last word. While
// it runs, it asks its join list every contestRetry.
const doubleFor = 4 * contestRetry

// double is a node that gossip refuses, because a member has its name.
type double struct {
	Member
	heard time.Time
}

// Doubles are the nodes that want to join under the name of a member, by name. Only the nodes
// of their join lists hear of them.
func (m *Members) Doubles() (list []Member) {
	t := m.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range t.doubles {
		if time.Since(d.heard) < doubleFor {
			list = append(list, d.Member)
		}
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	return list
}
