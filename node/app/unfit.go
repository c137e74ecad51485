package app

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/internal/upkeep/datadir"
)

// unfit ends a node that must not take part in its cluster. A finding is about its data, and
// also bars the next start.
func (a *App) unfit(err error) {
	if f, ok := errors.AsType[backend.Finding](err); ok {
		err = errors.Join(err, datadir.Refuse(a.config.Data, f))
	}
	a.fail(err)
}

// errReplaceAlone keeps a node that should replace another from founding an empty cluster.
var errReplaceAlone = errors.New("--replace needs --cluster and --join with the address of a running node: without them this node would found a second, empty cluster")

// checkAlone refuses a start without --cluster if a shard needs the votes of other nodes.
func (a *App) checkAlone() error {
	for shard := range ids.Shard(a.env.Shards) {
		if s, here := a.engine.Status(shard); here && slices.Equal(s.Voters, []ids.Node{a.self.ID}) {
			continue
		}
		return fmt.Errorf("%s has the data of a member of a cluster, and --cluster is missing: start the node with --node, --cluster, --join, "+
			"--cluster-cert, --cluster-key, --cluster-ca and --cluster-key-file as before. If the other nodes are lost, do that too, and then run dormouse doctor", a.config.Data)
	}
	return nil
}

// storeCondition is not ready while files of the open store are missing.
func (a *App) storeCondition() backend.Condition {
	path, lost := a.store.Lost()
	if !lost {
		return backend.Condition{Name: "store", Ready: true}
	}
	f := backend.Finding{
		Code:     backend.FindingLostFiles,
		Sentence: fmt.Sprintf("Node %s takes no writes, because %s was deleted or replaced while it runs.", a.name(), path),
		Cure: "Do not stop the node: only its open files have all data. Run now: dormouse backup NEW_FILE. " +
			"Then stop it, move the data directory away, and restore that backup with the node's seal key.",
	}
	if a.peers != nil {
		f.Cure = "If the other nodes are well, stop it, move its data directory away, and start it empty with --join and --replace. Otherwise: " + f.Cure
	}
	return backend.Condition{Name: "store", Detail: f.Error(), Finding: f}
}
