package placement

import (
	"cmp"
	"slices"

	"dormouse/codec/ids"
)

// Member is a node that belongs to the cluster, as the deciding node sees it.
type Member struct {
	ID       ids.Node
	Zone     string
	Weight   int
	Draining bool
	Up       bool // the node is running, and is not about to stop
	Settled  bool // the node has been up for long enough to be trusted with leaderships again
	Full     bool // the node's disk accepts no new data
	// Room is the number of bytes that the node can store before its disk is low on space. It is nil if the node's
	// release does not report it.
	Room *int64
	// AwaitsReport is true until the node's first report of its health has arrived.
	AwaitsReport bool
	// Handicap says how unfit the node is to lead a shard; see Cluster.handicap. It is nil for a healthy node.
	Handicap func(ids.Shard) int
	// CutOff lists the running members with which the node cannot replicate.
	CutOff []ids.Node
	// Diverged lists the shards whose replica on this node may be the only copy of something.
	Diverged []ids.Shard
}

// Cluster is what the deciding node knows about all members.
type Cluster struct {
	Members []Member // ordered by ID, without the nodes that were removed
	Outages Outages  // as stored in the system group
}

// member returns the member with an ID. For a node that was removed, it returns the zero Member, which is down.
func (c Cluster) member(id ids.Node) Member {
	i, found := slices.BinarySearchFunc(c.Members, id, func(m Member, id ids.Node) int { return cmp.Compare(m.ID, id) })
	if !found {
		return Member{}
	}
	return c.Members[i]
}

func (c Cluster) isUp(id ids.Node) bool   { return c.member(id).Up }
func (c Cluster) isLost(id ids.Node) bool { return c.Outages[id].Lost }

// handicap is 0 for a node that is fit to lead a shard. A node leads only while no other voter has a lower one.
func (c Cluster) handicap(id ids.Node, shard ids.Shard) int {
	if m := c.member(id); m.Handicap != nil {
		return m.Handicap(shard)
	}
	return 0
}

// staying returns the members that may hold data: those that are not being drained, or all if there are no others.
func (c Cluster) staying() []Member {
	if staying := filter(c.Members, func(m Member) bool { return !m.Draining }); len(staying) > 0 {
		return staying
	}
	return c.Members
}

// zoneLimit returns how many of a group's votes one zone may have. With fewer than three zones, some zone has a
// majority in any case, so there is no limit. A zone counts even if all of its nodes are lost.
func (c Cluster) zoneLimit(votes int) int {
	zones := map[string]bool{}
	for _, m := range c.staying() {
		zones[m.Zone] = true
	}
	if len(zones) < 3 {
		return votes
	}
	return max(1, votes/2)
}

// countInZone returns how many of the nodes are members in a zone.
func (c Cluster) countInZone(nodes []ids.Node, zone string) int {
	return count(nodes, func(id ids.Node) bool {
		m := c.member(id)
		return m.ID != 0 && m.Zone == zone
	})
}

// hasZoneMajority reports whether more than half of the voters are in the same zone.
func (c Cluster) hasZoneMajority(voters []ids.Node) bool {
	return slices.ContainsFunc(voters, func(id ids.Node) bool { return 2*c.countInZone(voters, c.member(id).Zone) > len(voters) })
}

func isMajority(voters []ids.Node, matches func(ids.Node) bool) bool {
	return 2*count(voters, matches) > len(voters)
}

func count[T any](list []T, matches func(T) bool) (n int) {
	for _, item := range list {
		if matches(item) {
			n++
		}
	}
	return n
}

func filter[T any](list []T, matches func(T) bool) (kept []T) {
	for _, item := range list {
		if matches(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func without(nodes []ids.Node, excluded ...ids.Node) []ids.Node {
	return filter(nodes, func(id ids.Node) bool { return !slices.Contains(excluded, id) })
}

// preferring returns a sorted copy of a list. Items that meet the first criterion come first, and each further
// criterion breaks the remaining ties.
func preferring[T any](list []T, criteria ...func(T) bool) []T {
	return slices.SortedStableFunc(slices.Values(list), func(a, b T) int {
		for _, meets := range criteria {
			first := meets(a)
			second := meets(b)
			if first && !second {
				return -1
			} else if second && !first {
				return 1
			}
		}
		return 0
	})
}

// in returns a function that reports whether a node is in the list.
func in(nodes []ids.Node) func(ids.Node) bool {
	return func(id ids.Node) bool { return slices.Contains(nodes, id) }
}

func idsOf(members []Member) (list []ids.Node) {
	for _, m := range members {
		list = append(list, m.ID)
	}
	return list
}
