package app

import (
	"context"
	"fmt"

	"dormouse/codec/ids"
)

// PackData packs old measurements into chunks and deletes expired data in the shards that this node
// leads. A running node does this every hour. Tests call PackData to avoid the wait.
func (a *App) PackData(ctx context.Context) error {
	for shard := range ids.Shard(a.env.Shards) {
		if at, led := a.door.Led(shard); led {
			if err := a.telemetry.KeepShard(ctx, at); err != nil {
				return fmt.Errorf("cannot compress measurements or delete expired data in shard %d: %w", shard, err)
			}
		}
	}
	return nil
}
