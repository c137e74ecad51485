package fleet

import (
	"context"
	"time"

	"dormouse/actors/dropped"
	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// noteAgentOperations stores a note that tells the tenant how many unfinished operations are discarded by the
// removal of the object m. The operations cannot be deleted in one atomic batch, so the note is committed
// before the deletion starts.
func (f *Fleet) noteAgentOperations(ctx context.Context, at owner.Here, m *platform.ManagedObject) error {
	note := dropped.Note{Tenant: f.whose.tenant, Cause: dropped.Deleted, Device: m.ID.String(), Name: m.Name}
	prefix := wire.EndpointKey(m.ID.Endpoint())
	err := f.state.Scan(at.Shard(), wire.ClassActive, prefix, wire.PrefixEnd(prefix), false, func(_, _ []byte) bool {
		note.Operations++
		return true
	})
	if err != nil || note.Operations == 0 {
		return err
	}
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		shard.NoteDropped(now, note, &fx.Batch)
		return nil
	})
}
