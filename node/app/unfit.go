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
