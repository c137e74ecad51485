package app

import (
	"errors"

	"dormouse/node/backend"
	"dormouse/node/internal/datadir"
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
