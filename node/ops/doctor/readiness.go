package doctor

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// Readiness evaluates the conditions under which a running node can serve. They answer the probes /readyz and
// /servez, and are part of the node's status.
type Readiness struct {
	Self  ids.Node
	Name  string
	Store *store.Store
	Peers *peers.Peers // nil for a single node
}

// Ready names what must be well for the node to serve.
func (r Readiness) Ready() []api.Condition {
	space := r.Store.Space()
	disk := api.Condition{Name: "disk", Ready: space != store.Full}
	switch space {
	case store.Full:
		disk.Detail = "The disk is full. New registrations and data are rejected; updates are accepted as long as there is space for them."
	case store.Low:
		disk.Detail = "The disk is getting full."
	}
	if since, stuck := r.Store.Stuck(); stuck {
		disk.Ready = false
		disk.Detail = fmt.Sprintf("The disk hangs: a disk operation that began at %s has been blocked for seconds. "+
			"This node cannot serve requests until the disk responds again.", since.UTC().Format(time.RFC3339))
		disk.Finding = api.Finding{Code: api.FindingDiskHangs, Sentence: disk.Detail, Cure: "Check the disk."}
	}
	conditions := []api.Condition{r.storeCondition(), disk}
	if r.Peers == nil {
		return conditions
	}
	c := api.Condition{Name: "cluster", Ready: true}
	if err := r.Peers.Ready(); err != nil {
		c.Ready, c.Detail = false, err.Error()
		c.Finding, _ = errors.AsType[api.Finding](err)
	} else if f, copying := r.Peers.Copying(); copying {
		c.Ready, c.Detail, c.Finding = false, f.Error(), f
	}
	return append(append(conditions, c), r.outOfService()...)
}

// storeCondition returns the readiness condition of the store. The store is not ready if any of its
// files were deleted or replaced while it is open.
func (r Readiness) storeCondition() api.Condition {
	path, lost := r.Store.Lost()
	if !lost {
		return api.Condition{Name: "store", Ready: true}
	}
	f := api.Finding{
		Code:     api.FindingLostFiles,
		Sentence: fmt.Sprintf("Node %s rejects writes, because %s was deleted or replaced while the node was running.", r.Name, path),
		Cure: "Do not stop the node yet, because only the files that it has open contain all data. Run now: dormouse backup NEW_FILE. " +
			"Then stop the node, move the data directory away, and restore that backup with the node's seal key.",
	}
	if r.Peers != nil {
		f.Cure = "If the other nodes are healthy and this node does not rebuild itself within a minute, stop it, move its data directory away, " +
			"and start it empty with --join and --replace. Otherwise: " + f.Cure
	}
	return api.Condition{Name: "store", Detail: f.Error(), Finding: f}
}

// outOfService returns a condition that fails if the health model takes this node out of service, and otherwise none.
func (r Readiness) outOfService() []api.Condition {
	why := r.Peers.Health().OutOfService(r.Self)
	if why == "" {
		return nil
	}
	f := api.Finding{
		Code: OutOfService, Sentence: fmt.Sprintf("Node %s is out of service, because %s.", r.Name, why),
		Cure: "Send devices and requests to the other nodes, as a load balancer does that checks /servez.",
	}
	return []api.Condition{{Name: "health", Detail: f.Sentence, Finding: f}}
}

// Serving returns the conditions under which a load balancer should send traffic to this node. A full disk
// is not among them, because the node still forwards requests, serves reads and accepts registration updates.
func (r Readiness) Serving() []api.Condition {
	disk := api.Condition{Name: "disk", Ready: true}
	if _, stuck := r.Store.Stuck(); stuck && r.Peers == nil {
		disk.Ready = false
		disk.Detail = "The disk does not respond."
	}
	if r.Peers == nil {
		return []api.Condition{disk}
	}
	return append([]api.Condition{disk, r.leaderCondition()}, r.outOfService()...)
}

func (r Readiness) leaderCondition() api.Condition {
	if r.Peers.ReachesLeader() {
		return api.Condition{Name: "cluster", Ready: true}
	}
	return api.Condition{Name: "cluster", Detail: "The node cannot reach the leader of any shard. Request /readyz for details."}
}

// Partial returns the conditions of readiness, but tolerates shards without a leader as long as the node
// reaches the leader of another shard. The node must still have caught up, except while a lost majority may
// prevent that.
func (r Readiness) Partial() []api.Condition {
	conditions := r.Ready()
	i := slices.IndexFunc(conditions, func(c api.Condition) bool { return c.Name == "cluster" })
	if i < 0 {
		return conditions
	}
	if _, copying := r.Peers.Copying(); !copying || conditions[i].Finding.Code == api.FindingNoMajority {
		conditions[i] = r.leaderCondition()
	}
	return conditions
}
