package decoders

import (
	"cmp"
	"context"
	"maps"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

var dropDecoding = owner.NewVoid("dropDecoding", owner.Again, (*Service).dropDecoding)

// DropAll deletes the queued values, dead letters and stored payloads of a tenant that is being removed. The
// argument state must be able to read all shards. DropAll uses it to find the shards that contain such
// records, and calls only their leaders.
func (s *Service) DropAll(ctx context.Context, state wire.Reader) error {
	prefix := decoding.TenantPrefix(s.tenant)
	_, err := owner.AskShards(s.o.Env.Shards, func(shard ids.Shard) (none owner.Nothing, err error) {
		hasValues := false
		for _, class := range tenantClasses {
			scanErr := state.Scan(shard, class, prefix, wire.PrefixEnd(prefix), false, func(_, _ []byte) bool { hasValues = true; return false })
			err = cmp.Or(err, scanErr)
		}
		if err != nil || !hasValues {
			return none, err
		}
		return dropDecoding.Call(ctx, s, owner.In(shard))
	})
	return err
}

func (s *Service) dropDecoding(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	return dropValues(ctx, at, dropped.Note{}, decoding.TenantPrefix(s.tenant), tenantClasses...) // no note, because the tenant is being removed
}

// tenantClasses are the kinds of stored decoder records whose keys begin with a tenant's name.
var tenantClasses = []wire.Class{wire.ClassDecoding, wire.ClassPayload}

// dropValues deletes a shard's records of the given classes whose keys begin with prefix. In the same atomic
// batch it stores the argument note, a record that tells the tenant which work was discarded.
func dropValues(ctx context.Context, at owner.Here, note dropped.Note, prefix []byte, classes ...wire.Class) error {
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		shard.NoteDropped(now, note, &fx.Batch)
		for _, class := range classes {
			fx.Batch.DeleteRange(class, prefix, wire.PrefixEnd(prefix))
		}
		fx.Replies = append(fx.Replies, func(error) { shard.Decoding().Forget() })
		return nil
	})
}

// ForgetTenant discards this node's in-memory state of decoder calls for a tenant that has been
// removed.
func (s *Service) ForgetTenant(tenant string) {
	s.callTracker.mu.Lock()
	defer s.callTracker.mu.Unlock()
	maps.DeleteFunc(s.callTracker.queues, func(q decoding.Queue, _ *queueCalls) bool { return q.Tenant == tenant })
}
