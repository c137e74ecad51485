package backup

import (
	"slices"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
	"dormouse/node/ops/peers"
)

// firstTopology plans the replicas of a restored cluster, whose nodes are given in the order of their parts. Each
// shard stays on the node that has restored it, so that no node ever holds more than its final share.
func firstTopology(nodes []ring.Node, shards ids.Shards) (ring.Topology, error) {
	restorer := func(shard int) ids.Node { return nodes[shard%len(nodes)].ID }
	t := ring.Topology{Replicas: peers.DefaultReplicas, Shards: make([]ring.Holders, shards)}
	for shard := range t.Shards {
		t.Shards[shard] = ring.Holders{restorer(shard)}
	}
	t, err := ring.Replan(t, nodes)
	if err != nil {
		return t, err
	}
	// To fill the last places, Replan may have moved a shard away from its node. Balance and zones do not depend on
	// which shard has which list of holders, so the lists are matched with the shards again, along augmenting paths.
	lists := slices.Clone(t.Shards)
	shardOf := map[int]int{}
	var match func(shard int, tried []bool) bool
	match = func(shard int, tried []bool) bool {
		for offset := range lists {
			list := (shard + offset) % len(lists)
			if tried[list] || !slices.Contains(lists[list], restorer(shard)) {
				continue
			}
			tried[list] = true
			if other, isTaken := shardOf[list]; !isTaken || match(other, tried) {
				shardOf[list] = shard
				return true
			}
		}
		return false
	}
	for shard := range lists {
		if !match(shard, make([]bool, len(lists))) {
			return t, nil // the plan is valid as it is, and only costs another transfer
		}
	}
	for list, shard := range shardOf {
		holders := lists[list]
		i := slices.Index(holders, restorer(shard))
		holders[0], holders[i] = holders[i], holders[0]
		t.Shards[shard] = holders
	}
	return t, nil
}
