package owner

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// evenCluster spreads the leaderships evenly over its nodes.
type evenCluster struct {
	Cluster
	nodes int
}

func (c evenCluster) Owner(shard ids.Shard) (node ids.Node, self, known bool) {
	return ids.Node(int(shard)%c.nodes + 1), false, true
}

func TestAskLeadersAsksAllNodesAtOnce(t *testing.T) {
	for _, c := range []struct {
		nodes, shards int
		err           error
		want          time.Duration
	}{
		{3, 32, nil, time.Second},
		{30, 256, nil, time.Second},
		{4, 256, nil, 4 * time.Second},
		{3, 32, errors.New("no leader"), time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			door := NewDoor(Options{Env: &endpoint.Env{Shards: ids.Shards(c.shards)}, Cluster: evenCluster{nodes: c.nodes}})
			began := time.Now()
			answers, err := AskLeaders(door, func(shard ids.Shard) (int, error) {
				<-time.After(time.Second)
				return int(shard), c.err
			})
			if took := time.Since(began); took != c.want || !errors.Is(err, c.err) {
				t.Errorf("%+v: the query took %v, and returned %v", c, took, err)
			}
			for shard, answer := range answers {
				if answer != shard {
					t.Errorf("shard %d has the answer of shard %d", shard, answer)
				}
			}
		})
	}
}
