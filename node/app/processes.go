package app

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/health"
	"dormouse/node/ops/metrics"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/ops/sealkeys"
)

const (
	// vitalsEvery is the interval at which the node records its load and the state of the other nodes.
	vitalsEvery = 2 * time.Second
	// nodeStatusTimeout is the timeout for a status request to another node.
	nodeStatusTimeout = 2 * time.Second
	// stopDelay is how long a node waits before it stops on request, so that the request can first be
	// answered and written to the audit log.
	stopDelay = time.Second
)

// ErrStopAsked is the error that [App.Failed] delivers when a user has asked the node to stop. It does not
// indicate a failure.
var ErrStopAsked = errors.New("app: the node was asked to stop")

// recordVitals periodically records the node's resource usage and the state of the cluster's nodes, until
// ctx is done.
func (a *App) recordVitals(ctx context.Context) {
	next := time.NewTicker(vitalsEvery)
	defer next.Stop()
	for {
		r := metrics.ReadProcess()
		disk := a.store.Metrics()
		r.Data = disk.DiskBytes
		r.Free = disk.Available
		if a.sockets != nil {
			r.Datagrams = a.sockets.Stats().Received
		}
		var err error
		r.Nodes, err = a.cluster().Nodes(ctx)
		if err == nil { // on failure, the web pages show the same error
			a.vitals.Record(r)
		}
		select {
		case <-next.C:
		case <-ctx.Done():
			return
		}
	}
}

// processRequest is the request of an owner.KindProcess call, which asks a node for its status or tells
// it to stop (docs/formats/calls.md).
type processRequest struct {
	Details bool `json:"details,omitempty"`
	Stop    bool `json:"stop,omitempty"`
	Report  bool `json:"report,omitempty"`

	Progress *peers.ProgressRequest `json:"progress,omitempty"`

	// The response to one of these has no status.
	Scrub   *repair.ScrubMessage `json:"scrub,omitempty"`
	Discard *ids.Shard           `json:"discard,omitempty"`
}

// processAnswer is a node's response to a status or stop request (processRequest).
type processAnswer struct {
	api.NodeStatus
	Report   *doctor.Report `json:"report,omitempty"`
	SealKeys *sealkeys.Keys `json:"sealKeys,omitempty"`

	Progress *health.RedundancyReport `json:"progress,omitempty"`
	Scrub    *repair.ScrubResponse    `json:"scrub,omitempty"`
	Stopping bool                     `json:"stopping,omitempty"` // the node has been asked to stop
}

func noAnswer(n api.Node, why string) processAnswer {
	return processAnswer{NodeStatus: api.NodeStatus{Name: n.Name, Missing: why}}
}

// processes queries the status of the cluster's nodes, and stops nodes on request. It implements
// api.Processes.
type processes struct{ a *App }

func (p processes) Statuses(ctx context.Context) ([]api.NodeStatus, error) {
	nodes, err := p.a.cluster().Nodes(ctx)
	list := make([]api.NodeStatus, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { list[i] = p.ask(ctx, n, processRequest{}).NodeStatus })
	}
	asking.Wait()
	return list, err
}

func (p processes) Status(ctx context.Context, name string) (api.NodeStatus, error) {
	n, _, err := p.find(ctx, name)
	if err != nil {
		return api.NodeStatus{}, err
	}
	return p.ask(ctx, n, processRequest{Details: true}).NodeStatus, nil
}

func (p processes) Stop(ctx context.Context, name string) error {
	p.a.stopChecks.Lock()
	defer p.a.stopChecks.Unlock()
	n, nodes, err := p.find(ctx, name)
	if err != nil {
		return err
	}
	layout := api.Layout{Nodes: nodes}
	if layout.Shards, err = p.a.cluster().Shards(ctx); err != nil {
		return err
	}
	p.confirmRunning(ctx, layout.Nodes)
	against := layout.AgainstStop(n.Name)
	if against == "" {
		against = p.ask(ctx, n, processRequest{Stop: true}).Missing
	}
	if against != "" {
		return api.Refuse(api.ErrConflict, "%s", against)
	}
	return nil
}

// confirmRunning corrects the state of the nodes that do not respond or have been asked to stop. Gossip tells that
// only a second or two later, which would let two stops in a row take away a majority.
func (p processes) confirmRunning(ctx context.Context, nodes []api.Node) {
	var asking sync.WaitGroup
	for i, n := range nodes {
		if n.State == "down" {
			continue
		}
		asking.Go(func() {
			if answer := p.ask(ctx, n, processRequest{}); answer.Stopping || answer.Missing != "" {
				nodes[i].State = "leaving"
			}
		})
	}
	asking.Wait()
}

// find returns the node that has the given name or ID, followed by the list of all nodes. It returns
// api.ErrNotFound if no node matches.
func (p processes) find(ctx context.Context, name string) (api.Node, []api.Node, error) {
	nodes, err := p.a.cluster().Nodes(ctx)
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

// ask sends a status request to a node, or handles the request locally if n is this node. If the
// request fails, the Missing field of the response explains why.
func (p processes) ask(ctx context.Context, n api.Node, r processRequest) processAnswer {
	switch {
	case n.Self:
		return p.answer(r)
	case n.State == "down":
		return noAnswer(n, "The node is down.")
	}
	status, err := p.call(ctx, n, r)
	if err != nil {
		p.a.logger.Debug("cannot fetch the status of another node", "node", n.Name, "error", err)
		return noAnswer(n, "The node does not respond.")
	}
	return status
}

// call sends a processRequest to another node, and waits up to nodeStatusTimeout for the response.
func (p processes) call(ctx context.Context, n api.Node, r processRequest) (status processAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	id, err := strconv.ParseUint(n.ID, 16, 64)
	if err != nil {
		return status, err
	}
	request, err := owner.Encode([]byte{owner.Version}, r)
	if err != nil {
		return status, err
	}
	answer, err := p.a.door.Ask(ctx, ids.Node(id), owner.KindProcess, request)
	if err == nil {
		err = json.Unmarshal(answer, &status)
	}
	return status, err
}

// serve decodes a processRequest from another node and returns the encoded response.
func (p processes) serve(_ context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var r processRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return 0, nil, owner.RequestError("the request for the node's status is malformed")
	}
	answer, err := owner.Encode(dst, p.answer(r))
	return 0, answer, err
}

// answer returns this node's response to a processRequest. If the request asks the node to stop, answer
// schedules the stop after stopDelay.
func (p processes) answer(r processRequest) processAnswer {
	if r.Scrub != nil {
		return p.a.serveScrub(*r.Scrub)
	}
	if r.Discard != nil {
		return processAnswer{NodeStatus: api.NodeStatus{Missing: p.a.healing.Discard(*r.Discard)}}
	}
	if r.Stop {
		p.a.isAskedToStop.Store(true)
		time.AfterFunc(stopDelay, func() { p.a.fail(ErrStopAsked) })
	}
	status := p.a.vitals.Status()
	status.Name, status.Version, status.Conditions = p.a.name(), p.a.version, p.a.readiness().Ready()
	status.Cluster, status.WaitingRoom = p.a.config.ClusterName, new(p.a.vitals.WaitingRoom())
	if !r.Details {
		status.Day = nil
		status.Warnings = nil
	}
	answer := processAnswer{NodeStatus: status, SealKeys: new(p.a.sealKeys.State()), Stopping: p.a.isAskedToStop.Load()}
	if r.Progress != nil && p.a.serves.Load() {
		answer.Progress = new(p.a.transfers.Report(*r.Progress))
	}
	switch {
	case r.Report && p.a.serves.Load():
		answer.Report = p.a.report()
	case r.Report:
		answer.Missing = "The node is starting."
	}
	return answer
}
