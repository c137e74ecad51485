package refusals

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// refusalsRequest is the JSON request with which a node fetches another node's list of rejected devices
// (docs/formats/calls.md).
type refusalsRequest struct {
	Tenant    string `json:"tenant,omitempty"` // the tenant's name as stored in records
	Strangers bool   `json:"strangers,omitempty"`
}

// callTimeout is the timeout for one call to another node about rejected devices.
const callTimeout = 3 * time.Second

// Peer is another node of the cluster.
type Peer struct {
	ID    ids.Node
	Name  string
	Alive bool
}

// Collector combines the books of all nodes into the list of rejected devices that the API shows.
type Collector struct {
	Book    *Book
	Door    *owner.Door
	Devices Devices
	Logger  *slog.Logger
	Peers   func() ([]Peer, error) // nil if the node runs alone
}

// Collect collects the rejected connection attempts of devices from all nodes, and returns those that the
// tenant may see. A tenant sees its own devices, and the management tenant also sees unknown devices. The
// result's Missing field lists the nodes that did not respond.
func (c Collector) Collect(ctx context.Context, tenant string) (all api.Refusals, err error) {
	want := refusalsRequest{access.Stored(tenant), tenant == access.Management}
	lists := [][]api.Refusal{c.Book.Of(want.Tenant, want.Strangers)}
	if c.Peers != nil {
		nodes, err := c.Peers()
		if err != nil {
			return all, err
		}
		request, err := owner.Encode([]byte{owner.Version}, want)
		if err != nil {
			return all, err
		}
		told := make([][]api.Refusal, len(nodes))
		missing := make([]string, len(nodes))
		var asked sync.WaitGroup
		for i := range nodes {
			asked.Go(func() { told[i], missing[i] = c.fetchRefusals(ctx, nodes[i], request) })
		}
		asked.Wait()
		for i, why := range missing {
			if why != "" {
				all.Missing = append(all.Missing, api.Missing{Node: nodes[i].Name, Reason: why})
			}
		}
		lists = append(lists, told...)
	}
	all.List = c.dropStaleRefusals(want.Tenant, Merge(lists...))
	return all, nil
}

// dropStaleRefusals filters a list of rejected connection attempts for a tenant. It drops the entries for devices
// that the tenant no longer owns, or has added again since the attempt. Such stale entries exist because each
// node keeps its own list, and is not told when a device is moved or deleted. An entry is kept if the
// device's shard cannot be read.
func (c Collector) dropStaleRefusals(tenant string, list []api.Refusal) []api.Refusal {
	var unread error
	return slices.DeleteFunc(list, func(r api.Refusal) bool {
		id, err := ids.ParseObject(r.Device)
		if err != nil || unread != nil { // an unknown device, or a read has failed and the next would wait just as long
			return false
		}
		since, found, err := c.Devices.OwnedSince(tenant, id)
		unread = err
		return err == nil && (!found || r.Time.Before(since.Truncate(time.Millisecond)))
	})
}

// fetchRefusals fetches the list of rejected devices from another node. If that fails, missing is a
// sentence that explains why.
func (c Collector) fetchRefusals(ctx context.Context, n Peer, request []byte) (list []api.Refusal, missing string) {
	if !n.Alive {
		return nil, "The node is down or unreachable."
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := c.Door.Ask(ctx, n.ID, owner.KindRefusals, request)
	if err == nil {
		err = json.Unmarshal(answer, &list)
	}
	if err == nil {
		return list, ""
	}
	c.Logger.Debug("cannot fetch the list of refusals from another node", "node", n.Name, "error", err)
	return nil, "The node does not respond."
}

// Serve responds to another node's request for this node's list of rejected devices.
func (b *Book) Serve(_ context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var want refusalsRequest
	if err := json.Unmarshal(request, &want); err != nil {
		return 0, nil, owner.RequestError("the request for the list of refusals is malformed")
	}
	answer, err := owner.Encode(dst, b.Of(want.Tenant, want.Strangers))
	return 0, answer, err
}
