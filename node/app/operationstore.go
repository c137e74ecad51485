package app

import (
	"context"

	"dormouse/codec/wire"
	"dormouse/node/internal/devicedata/statusindex"
	"dormouse/node/owner"
)

// newOperationStore returns the service entry for the maintenance of stored operations.
func (a *App) newOperationStore() serviceEntry {
	tasks := statusindex.Tasks(a.door)
	return serviceEntry{
		Name: "index and expiry of operations", Run: func(ctx context.Context) { owner.RunAll(ctx, tasks...) },
		Records: records{wire.ClassOperationIndex: ofHint},
	}
}
