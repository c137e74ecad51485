package app

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
)

// unfit stops this node because err makes it unfit to take part in its cluster. An error of type
// api.Finding means that the problem lies in the node's data. In that case, unfit also marks the data
// directory, so that the node refuses to start again.
func (a *App) unfit(err error) {
	if f, ok := errors.AsType[api.Finding](err); ok {
		err = errors.Join(err, doctor.RefuseStart(a.config.Data, f))
	}
	a.fail(err)
}

// errReplaceAlone is returned when --replace is used without the cluster settings. It prevents a node
// that should replace another node from creating an empty cluster.
var errReplaceAlone = errors.New("--replace requires --cluster, and --join with the address of a running node; " +
	"without them, this node would create a second, empty cluster")

// checkAlone returns an error if the node was started without --cluster although one of its shards
// needs the Raft votes of other nodes.
func (a *App) checkAlone() error {
	for shard := range ids.Shard(a.env.Shards) {
		if s, here := a.engine.Status(shard); here && slices.Equal(s.Voters, []ids.Node{a.self.ID}) {
			continue
		}
		return errClusterMissing(a.config.Data)
	}
	return nil
}

func errClusterMissing(dir string) error {
	return fmt.Errorf("%s contains the data of a cluster member, but --cluster is missing; start the node with --node, --cluster, --join, "+
		"--cluster-cert, --cluster-key, --cluster-ca and --cluster-key-file as before. "+
		"If the other nodes are lost, start it in the same way and then run dormouse doctor", dir)
}

// storeCondition returns the readiness condition of the store. The store is not ready if any of its
// files were deleted or replaced while it is open.
func (a *App) storeCondition() api.Condition {
	path, lost := a.store.Lost()
	if !lost {
		return api.Condition{Name: "store", Ready: true}
	}
	f := api.Finding{
		Code:     api.FindingLostFiles,
		Sentence: fmt.Sprintf("Node %s rejects writes, because %s was deleted or replaced while the node was running.", a.name(), path),
		Cure: "Do not stop the node yet, because only the files that it has open contain all data. Run now: dormouse backup NEW_FILE. " +
			"Then stop the node, move the data directory away, and restore that backup with the node's seal key.",
	}
	if a.peers != nil {
		f.Cure = "If the other nodes are healthy and this node does not rebuild itself within a minute, stop it, move its data directory away, " +
			"and start it empty with --join and --replace. Otherwise: " + f.Cure
	}
	return api.Condition{Name: "store", Detail: f.Error(), Finding: f}
}
