package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/peers"
)

const reportAssemblyEvery = 500 * time.Millisecond

// PartStore is the node's local store.
type PartStore interface {
	wire.Reader
	Shards() ids.Shards
	Commit(batches []wire.ShardBatch, sync bool) error
}

// AssemblyOptions connect an Assembly to its node.
type AssemblyOptions struct {
	Self peers.Record
	Join []string
	// ClusterKeys is a digest of the keys for gossip. Nodes with different keys would form a split cluster.
	ClusterKeys string
	// Call sends a request to Serve at the node with a cluster address.
	Call func(ctx context.Context, address string, request []byte) ([]byte, error)
	// Audit adds the audit entry of the whole restore to a batch for the system group.
	Audit func(b *wire.Batch, parts []PartRecord) error
	Log   *slog.Logger
}

// Assembly is one node's role in forming a cluster from restored parts. Every node has one, because it may have to
// reject a part. It implements peers.Restore, and is safe for concurrent use.
type Assembly struct {
	store  PartStore
	record *PartRecord // nil if the node has not restored a part

	mu        sync.Mutex // guards the fields below
	founding  *founding  // nil until the cluster has been created
	rollCall  *rollCall  // only at the node with part 1
	obstacles string
}

// answer is the response to a report. It is empty if the responding node cannot decide.
type answer struct {
	Obstacles string    `json:"obstacles,omitempty"`
	Founding  *founding `json:"founding,omitempty"`
	Rejected  bool      `json:"rejected,omitempty"`
}

// OpenAssembly reads whether the store holds a restored part.
func OpenAssembly(store PartStore) (a *Assembly, err error) {
	a = &Assembly{store: store, obstacles: "The node is looking for the other parts."}
	a.record, err = load[PartRecord](store, recordKey)
	if err == nil {
		a.founding, err = load[founding](store, foundingKey)
	}
	return a, err
}

// Incomplete reports whether the node is still waiting for other parts, and why.
func (a *Assembly) Incomplete() (why api.Finding, isWaiting bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.record == nil || a.founding != nil {
		return why, false
	}
	return api.Finding{
		Code: api.FindingIncompleteRestore, Sentence: "The restore is incomplete. " + a.obstacles,
		Cure: "Restore each part of the same backup on one node, and start these nodes with --join and the address of the node with part 1.",
	}, true
}

// CheckSettings returns an error if a waiting node could never meet the other parts.
func (a *Assembly) CheckSettings(hasClusterAddress, joins bool) error {
	switch _, isWaiting := a.Incomplete(); {
	case isWaiting && !hasClusterAddress:
		return fmt.Errorf("the data directory holds only part %v of a backup; start the node with --cluster and the other settings of a cluster node", a.record.Part)
	case isWaiting && !joins && a.record.Part.Number != 1:
		return fmt.Errorf("the data directory holds part %v of a backup; start the node with --join and the address of the node with part 1", a.record.Part)
	}
	return nil
}

// Serve responds to the report of a waiting node.
func (a *Assembly) Serve(request []byte, standing func(ids.Node) peers.Standing) ([]byte, error) {
	var r report
	if err := json.Unmarshal(request, &r); err != nil || !r.Part.IsValid() {
		return nil, errors.New("the report of a restored part is malformed")
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.rollCall != nil && a.founding == nil {
		a.rollCall.note(time.Now(), r)
		_, obstacles := a.rollCall.decide(time.Now())
		return json.Marshal(answer{Obstacles: cmp.Or(obstacles, confirming)})
	}
	switch standing(r.ID) {
	case peers.Awaited:
		return json.Marshal(answer{Founding: a.founding})
	case peers.NotAwaited:
		return json.Marshal(answer{Rejected: true})
	}
	return json.Marshal(answer{})
}

// Complete waits until all parts are present, and then creates the node's Raft groups. It must be called only if
// the restore is Incomplete, and before the node opens its replicas. It fails if a running cluster rejects the part.
func (a *Assembly) Complete(ctx context.Context, o AssemblyOptions) error {
	own := newReport(*a.record, o.Self, o.ClusterKeys)
	o.Join = slices.Clone(o.Join)
	if own.Part.Number == 1 {
		a.mu.Lock()
		a.rollCall = newRollCall(own)
		a.mu.Unlock()
	}
	for {
		response, err := o.report(ctx, own)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if isComplete, err := a.advance(o, response); isComplete || err != nil {
			return err
		}
		timing.Sleep(ctx, reportAssemblyEvery)
	}
}

// report sends a node's report to the addresses in o.Join until one of them decides. It moves that address to the
// front, so that two nodes with part 1 do not both count this node. A node with part 1 reports to all addresses.
func (o AssemblyOptions) report(ctx context.Context, own report) (answer, error) {
	request, err := json.Marshal(own)
	if err != nil {
		return answer{}, err
	}
	var reasons []string
	for i, address := range o.Join {
		var response answer
		text, err := o.Call(ctx, address, request)
		if err == nil {
			err = json.Unmarshal(text, &response)
		}
		switch {
		case err != nil:
			reasons = append(reasons, err.Error())
		case response.Rejected:
			return response, fmt.Errorf("the node at %s belongs to a running cluster that is not waiting for this copy of part %v. "+
				"If that cluster is the old one or is empty, stop it. If it is the restored cluster and all its shards have a leader, "+
				"start this node with an empty data directory, --join and --replace. If a shard has lost its only replica, "+
				"stop all nodes and restore all parts again", address, own.Part)
		case response != answer{} && own.Part.Number != 1:
			o.Join[0], o.Join[i] = o.Join[i], o.Join[0]
			return response, nil
		default:
			reasons = append(reasons, address+" is not waiting with part 1")
		}
	}
	return answer{Obstacles: fmt.Sprintf("Part 1 was not found at any address in --join (%s).", strings.Join(reasons, "; "))}, nil
}

// advance acts on the response to a report or, at the node with part 1, on the roll call.
func (a *Assembly) advance(o AssemblyOptions, response answer) (isComplete bool, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.rollCall != nil {
		var all []report
		all, response.Obstacles = a.rollCall.decide(time.Now())
		if all != nil {
			if response.Founding, err = o.planFounding(all, a.store.Shards()); err != nil {
				return false, err
			}
		}
	}
	if response.Founding == nil {
		if response.Obstacles != a.obstacles {
			o.Log.Warn("the node serves nothing until the restore is complete", "part", a.record.Part.String(), "reason", response.Obstacles)
		}
		a.obstacles = response.Obstacles
		return false, nil
	}
	if err := a.createGroups(o.Self.ID, response.Founding); err != nil {
		return false, fmt.Errorf("cannot create the Raft groups of the restored shards: %w", err)
	}
	a.founding = response.Founding
	o.Log.Warn("all parts of the restore are present; do not stop any node until all nodes are ready, because each shard begins with one replica")
	return true, nil
}

func (o AssemblyOptions) planFounding(all []report, count ids.Shards) (*founding, error) {
	var (
		f       founding
		members []peers.Record
		nodes   []ring.Node
		parts   []PartRecord
		system  wire.Batch
	)
	for _, r := range all {
		f.Members = append(f.Members, r.ID)
		members = append(members, r.member())
		parts = append(parts, r.PartRecord)
		nodes = append(nodes, ring.Node{ID: r.ID, Zone: r.Zone})
	}
	topology, err := firstTopology(nodes, count)
	if err != nil {
		return nil, err
	}
	peers.PutRestoredCluster(&system, members, topology)
	err = o.Audit(&system, parts)
	f.System = system.Bytes()
	return &f, err
}

// createGroups stores the founding and the node's Raft groups in one atomic write.
func (a *Assembly) createGroups(self ids.Node, f *founding) error {
	if slices.Index(f.Members, self) != a.record.Part.Number-1 {
		return errors.New("the cluster was created with another node for this part")
	}
	system, err := wire.ParseBatch(slices.Clone(f.System))
	if err == nil {
		err = put(system, foundingKey, f)
	}
	if err != nil {
		return err
	}
	shards.PutGroup(system, f.Members[0], f.Members[1:]...)
	batches := []wire.ShardBatch{{Shard: ids.System, Batch: system}}
	for shard := range ids.Shard(a.store.Shards()) {
		if a.record.Part.Holds(shard) {
			b := new(wire.Batch)
			shards.PutGroup(b, self)
			batches = append(batches, wire.ShardBatch{Shard: shard, Batch: b})
		}
	}
	return a.store.Commit(batches, true)
}
