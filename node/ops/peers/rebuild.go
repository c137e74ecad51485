package peers

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/cluster/shards"
	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/health"
	"dormouse/node/ops/repair"
)

// rebuildKey is the record with the ID of the node that was last permitted to rebuild itself.
var rebuildKey = []byte("rebuild")

// rebuildPatience is how long a node counts as waiting after its last request.
const rebuildPatience = 15 * time.Second

type rebuildWaiter struct {
	repair.RebuildRequest
	askedAt time.Time
}

// AskToRebuild sends a request to the nodes at the given gossip addresses. All of them note it for doctor, and the
// leader of the system group decides. The caller needs no store.
func AskToRebuild(ctx context.Context, addresses []string, o stream.DialOptions, r repair.RebuildRequest) repair.RebuildDecision {
	ctx, cancel := context.WithTimeout(ctx, asking)
	defer cancel()
	decisions := parallel.Map(addresses, func(address string) repair.RebuildDecision {
		decision, _ := askOneToRebuild(ctx, address, o, r) // a node that is down decides nothing
		return decision
	})
	return cmp.Or(append(decisions, repair.RebuildDecision{Obstacle: "no leader of the system group can be reached"})...)
}

func askOneToRebuild(ctx context.Context, address string, o stream.DialOptions, r repair.RebuildRequest) (d repair.RebuildDecision, err error) {
	address, err = streamAddress(address)
	if err != nil {
		return d, err
	}
	c, err := stream.Dial(ctx, address, o)
	if err != nil {
		return d, err
	}
	defer c.Close()
	request, err := json.Marshal(r)
	if err != nil {
		return d, err
	}
	response, err := c.Call(ctx, kindRebuild, request)
	if err != nil {
		return d, err
	}
	err = json.Unmarshal(response, &d)
	return d, err
}

func (p *Peers) serveRebuild(ctx context.Context, body []byte) ([]byte, error) {
	var request repair.RebuildRequest
	err := json.Unmarshal(body, &request)
	if err != nil {
		return nil, fmt.Errorf("cannot read a request to rebuild a node: %w", err)
	}
	record, found, err := p.record(request.Node)
	if err != nil || !found {
		return nil, cmp.Or(err, error(ErrNoNode))
	}
	if p.claims() != nil {
		err = certs.MayBe(stream.Certificate(ctx), record.Name)
		if err != nil {
			return nil, err
		}
	}
	p.rebuildWaiters.Store(request.Node, rebuildWaiter{request, time.Now()})
	if s, _ := p.engine.Status(ids.System); !s.Leads {
		return nil, shards.ErrNotLeader
	}
	d, err := p.decideRebuild(ctx, record)
	if err != nil {
		return nil, err
	}
	return json.Marshal(d)
}

// decideRebuild stores a permission before it gives it, so that the next leader knows it too.
func (p *Peers) decideRebuild(ctx context.Context, r Record) (d repair.RebuildDecision, err error) {
	err = p.decide(ctx)
	if err != nil {
		return d, err
	}
	defer p.decided()
	views, err := p.Shards(ctx)
	if err != nil {
		return d, err
	}
	last, _, err := p.o.State.Get(ids.System, wire.ClassMeta, rebuildKey, nil)
	if err != nil {
		return d, err
	}
	facts := repair.RebuildFacts{
		Node: r.ID, IsLeaving: r.Removed || r.Draining, Health: p.Health(),
		IsHealingOn: p.repairAfter() > 0,
	}
	if len(last) == 8 {
		facts.LastPermitted = ids.Node(binary.BigEndian.Uint64(last))
	}
	for _, v := range views {
		facts.Groups = append(facts.Groups, v.Status)
	}
	d = repair.DecideRebuild(facts)
	if !d.IsPermitted {
		return d, nil
	}
	b := new(wire.Batch)
	b.Put(wire.ClassMeta, rebuildKey, nodeKey(r.ID))
	return d, p.commit(ctx, b)
}

// rebuildFinding explains why a node is down if it waits for the permission to rebuild itself.
func (p *Peers) rebuildFinding(r Record) api.Finding {
	value, _ := p.rebuildWaiters.Load(r.ID)
	w, found := value.(rebuildWaiter)
	if !found || time.Since(w.askedAt) > rebuildPatience {
		return api.Finding{}
	}
	f := api.Finding{
		Code:     health.DamagedData,
		Sentence: fmt.Sprintf("Node %s cannot start, because its data is damaged: %s.", r.Name, w.Cause),
		Cure:     "The node is about to rebuild itself from the other nodes. Check its disk.",
	}
	if w.Obstacle != "" {
		f.Cure = "The node waits to rebuild itself, because " + w.Obstacle + ". Start any nodes that are down, and keep this node's files."
	}
	return f
}
