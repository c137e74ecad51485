package doctor

import (
	"context"
	"encoding/json"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/health"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/ops/sealkeys"
)

const (
	// StatusTimeout is the timeout for a status request to another node.
	StatusTimeout = 2 * time.Second
	// stopDelay is how long a node waits before it stops on request, so that the request can first be
	// answered and written to the audit log.
	stopDelay = time.Second
)

// NodeRequest is the request of an owner.KindProcess call, which asks a node for its status or tells
// it to stop (docs/formats/calls.md).
type NodeRequest struct {
	Details bool `json:"details,omitempty"`
	Stop    bool `json:"stop,omitempty"`
	Report  bool `json:"report,omitempty"`

	CachedScans bool `json:"cachedScans,omitempty"` // the report may come from a ScanCache

	Progress *peers.ProgressRequest `json:"progress,omitempty"`

	// The response to one of these has no status.
	Scrub   *repair.ScrubMessage `json:"scrub,omitempty"`
	Discard *ids.Shard           `json:"discard,omitempty"`
}

// NodeAnswer is a node's response to a status or stop request (NodeRequest).
type NodeAnswer struct {
	api.NodeStatus
	Report   *Report        `json:"report,omitempty"`
	SealKeys *sealkeys.Keys `json:"sealKeys,omitempty"`

	Progress *health.RedundancyReport `json:"progress,omitempty"`
	Scrub    *repair.ScrubResponse    `json:"scrub,omitempty"`
	Stopping bool                     `json:"stopping,omitempty"` // the node has been asked to stop
}

func noAnswer(n api.Node, why string) NodeAnswer {
	return NodeAnswer{NodeStatus: api.NodeStatus{Name: n.Name, Missing: why}}
}

// Processes queries the status of the cluster's nodes, and stops nodes on request. It implements
// api.Processes.
type Processes struct {
	Door   *owner.Door
	Logger *slog.Logger
	Nodes  func(context.Context) ([]api.Node, error)
	Shards func(context.Context) ([]api.ShardGroup, error)
	Local  LocalNode

	stopChecks    sync.Mutex // lets one request to stop a node see the result of the previous one
	isAskedToStop atomic.Bool
}

// LocalNode is how [Processes] reads and controls the node that it runs on, in order to respond to a [NodeRequest].
type LocalNode struct {
	Status   func() api.NodeStatus
	SealKeys func() sealkeys.Keys
	Scrub    func(context.Context, repair.ScrubMessage) *repair.ScrubResponse
	Discard  func(ids.Shard) (whyNot string)
	Stop     func()

	// Serves reports whether the node has started. Progress and Report are called only then.
	Serves   func() bool
	Progress func(peers.ProgressRequest) health.RedundancyReport
	Report   func(cachedScans bool) *Report
}

// Statuses returns the status of every node, without details.
func (p *Processes) Statuses(ctx context.Context) ([]api.NodeStatus, error) {
	nodes, err := p.Nodes(ctx)
	list := parallel.Map(nodes, func(n api.Node) api.NodeStatus { return p.Ask(ctx, n, NodeRequest{}).NodeStatus })
	return list, err
}

// Status returns the detailed status of the node that has the given name or ID.
func (p *Processes) Status(ctx context.Context, name string) (api.NodeStatus, error) {
	n, _, err := p.find(ctx, name)
	if err != nil {
		return api.NodeStatus{}, err
	}
	return p.Ask(ctx, n, NodeRequest{Details: true}).NodeStatus, nil
}

// Stop asks a node to stop, unless the cluster cannot do without that node.
func (p *Processes) Stop(ctx context.Context, name string) error {
	p.stopChecks.Lock()
	defer p.stopChecks.Unlock()
	n, nodes, err := p.find(ctx, name)
	if err != nil {
		return err
	}
	layout := api.Layout{Nodes: nodes}
	if layout.Shards, err = p.Shards(ctx); err != nil {
		return err
	}
	p.confirmRunning(ctx, layout.Nodes)
	against := layout.AgainstStop(n.Name)
	if against == "" {
		against = p.Ask(ctx, n, NodeRequest{Stop: true}).Missing
	}
	if against != "" {
		return api.Refuse(api.ErrConflict, "%s", against)
	}
	return nil
}

// Discard asks a node to replace its differing replica of a shard.
func (p *Processes) Discard(ctx context.Context, node string, shard ids.Shard) error {
	n, _, err := p.find(ctx, node)
	if err != nil {
		return err
	}
	answer := p.Ask(ctx, n, NodeRequest{Discard: &shard})
	if answer.Missing != "" {
		return api.Refuse(api.ErrConflict, "%s", answer.Missing)
	}
	return nil
}

// confirmRunning corrects the state of the nodes that do not respond or have been asked to stop. Gossip tells that
// only a second or two later, which would let two stops in a row take away a majority.
func (p *Processes) confirmRunning(ctx context.Context, nodes []api.Node) {
	var asking sync.WaitGroup
	for i, n := range nodes {
		if n.State == "down" {
			continue
		}
		asking.Go(func() {
			if answer := p.Ask(ctx, n, NodeRequest{}); answer.Stopping || answer.Missing != "" {
				nodes[i].State = "leaving"
			}
		})
	}
	asking.Wait()
}

// find returns the node that has the given name or ID, followed by the list of all nodes. It returns
// api.ErrNotFound if no node matches.
func (p *Processes) find(ctx context.Context, name string) (api.Node, []api.Node, error) {
	nodes, err := p.Nodes(ctx)
	if err != nil {
		return api.Node{}, nil, err
	}
	for _, n := range nodes {
		if n.Name == name || n.ID == name {
			return n, nodes, nil
		}
	}
	return api.Node{}, nil, api.Refuse(api.ErrNotFound, "There is no node %q.", name)
}

// Ask sends a status request to a node, or handles the request locally if n is this node. If the
// request fails, the Missing field of the response explains why.
func (p *Processes) Ask(ctx context.Context, n api.Node, r NodeRequest) NodeAnswer {
	switch {
	case n.Self:
		return p.answer(r)
	case n.State == "down":
		return noAnswer(n, "The node is down.")
	}
	status, err := p.call(ctx, n, r)
	if err != nil {
		p.Logger.Debug("cannot fetch the status of another node", "node", n.Name, "error", err)
		return noAnswer(n, "The node does not respond.")
	}
	return status
}

// call sends a NodeRequest to another node, and waits up to StatusTimeout for the response.
func (p *Processes) call(ctx context.Context, n api.Node, r NodeRequest) (status NodeAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	id, err := strconv.ParseUint(n.ID, 16, 64)
	if err != nil {
		return status, err
	}
	request, err := owner.Encode([]byte{owner.Version}, r)
	if err != nil {
		return status, err
	}
	answer, err := p.Door.Ask(ctx, ids.Node(id), owner.KindProcess, request)
	if err == nil {
		err = json.Unmarshal(answer, &status)
	}
	return status, err
}

// Serve decodes a NodeRequest from another node and returns the encoded response.
func (p *Processes) Serve(_ context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var r NodeRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return 0, nil, owner.RequestError("the request for the node's status is malformed")
	}
	answer, err := owner.Encode(dst, p.answer(r))
	return 0, answer, err
}

// answer returns this node's response to a NodeRequest. If the request asks the node to stop, answer
// schedules the stop after stopDelay.
func (p *Processes) answer(r NodeRequest) NodeAnswer {
	if r.Scrub != nil {
		ctx, cancel := context.WithTimeout(context.Background(), StatusTimeout)
		defer cancel()
		return NodeAnswer{Scrub: p.Local.Scrub(ctx, *r.Scrub)}
	}
	if r.Discard != nil {
		return NodeAnswer{NodeStatus: api.NodeStatus{Missing: p.Local.Discard(*r.Discard)}}
	}
	if r.Stop {
		p.isAskedToStop.Store(true)
		time.AfterFunc(stopDelay, p.Local.Stop)
	}
	status := p.Local.Status()
	if !r.Details {
		status.Day = nil
		status.Warnings = nil
	}
	answer := NodeAnswer{NodeStatus: status, SealKeys: new(p.Local.SealKeys()), Stopping: p.isAskedToStop.Load()}
	if r.Progress != nil && p.Local.Serves() {
		answer.Progress = new(p.Local.Progress(*r.Progress))
	}
	switch {
	case r.Report && p.Local.Serves():
		answer.Report = p.Local.Report(r.CachedScans)
	case r.Report:
		answer.Missing = "The node is starting."
	}
	return answer
}
