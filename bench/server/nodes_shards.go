package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"dormouse/bench/api"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// group is what /cluster/shards says of a shard: names of nodes.
type group struct {
	Shard  string   `json:"shard"`
	Leader string   `json:"leader"`
	Voters []string `json:"voters"`
	Wanted []string `json:"wanted"` // the leader first
}

func (n *Nodes) groups(ctx context.Context) (list []group, err error) {
	return readGroups(ctx, n.list[0].API())
}

// readGroups returns the shards as the node with the API at base sees them.
func readGroups(ctx context.Context, base string) (list []group, err error) {
	body, err := api.Call(ctx, http.MethodGet, base+"/cluster/shards", nil)
	if err != nil {
		return nil, err
	}
	var answer struct {
		Shards []group `json:"shards"`
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return nil, fmt.Errorf("nodes: cannot read the shards: %w", err)
	}
	return answer.Shards, nil
}

// settled waits until every node lists all, and each shard is where the topology
// wants it: a leadership that moves for balance is no fault of who measures.
func (n *Nodes) settled(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		err := n.complete(ctx)
		if err == nil {
			return nil
		}
		if !timing.Sleep(ctx, askNodesEvery) {
			return fmt.Errorf("nodes: the cluster did not become ready: %w; the last error was: %w", ctx.Err(), err)
		}
	}
}

// complete says what is missing.
func (n *Nodes) complete(ctx context.Context) error {
	for i, p := range n.list {
		body, err := api.Call(ctx, http.MethodGet, p.API()+"/cluster/nodes", nil)
		if err != nil {
			return err
		}
		var answer struct {
			Nodes []json.RawMessage `json:"nodes"`
		}
		if err := json.Unmarshal(body, &answer); err != nil {
			return fmt.Errorf("cannot read the nodes: %w", err)
		}
		if len(answer.Nodes) != len(n.list) {
			return fmt.Errorf("node %d has discovered only %d of %d nodes", i, len(answer.Nodes), len(n.list))
		}
	}
	list, err := n.groups(ctx)
	if err != nil {
		return err
	}
	return unsettled(list, min(3, len(n.list)))
}

// unsettled says what is not yet as it should be. The system group has no place
// where it should be led.
func unsettled(list []group, voters int) error {
	data := 0
	for _, g := range list {
		if len(g.Voters) < voters {
			return fmt.Errorf("shard %s has only %d of %d voters", g.Shard, len(g.Voters), voters)
		}
		if _, isData := g.number(); !isData {
			continue
		}
		data++
		if len(g.Wanted) == 0 || g.Leader != g.Wanted[0] {
			return fmt.Errorf("shard %s is led by %q instead of its preferred leader, the first node in %q", g.Shard, g.Leader, g.Wanted)
		}
	}
	if data == 0 {
		return fmt.Errorf("the cluster has no data shards yet")
	}
	return nil
}

// number is that of the shard; false: it is the system group.
func (g *group) number() (ids.Shard, bool) {
	n, err := strconv.ParseUint(g.Shard, 10, 16)
	return ids.Shard(n), err == nil
}

// Leaders is who leads each endpoint's shard at this moment, by the number of the
// node; -1: nobody.
func (n *Nodes) Leaders(ctx context.Context) (func(ids.Endpoint) int, error) {
	list, err := n.groups(ctx)
	if err != nil {
		return nil, err
	}
	numbers := map[string]int{}
	for i := range n.list {
		numbers[name(i)] = i
	}
	leaders, shards := map[ids.Shard]int{}, ids.Shards(0)
	for _, g := range list {
		shard, isData := g.number()
		if !isData {
			continue
		}
		shards++
		if i, ok := numbers[g.Leader]; ok {
			leaders[shard] = i
		}
	}
	return func(e ids.Endpoint) int {
		if i, ok := leaders[shards.Of(e)]; ok {
			return i
		}
		return -1
	}, nil
}
