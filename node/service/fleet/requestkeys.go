package fleet

import (
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// A request that changes many items has no single commit in which its Idempotency-Key could be stored. The key has a
// record of its own instead, in the shard that its hash selects. In place of an ID, that record has one of these values.
const (
	requestBegun = iota
	requestCompleted
	requestRepeated // it has begun more than once, so one attempt cannot know whether the others have changed something
)

type requestArgs struct {
	Key       api.IdempotencyKey `json:"key"`
	Completed bool               `json:"completed,omitempty"`
}

func (a requestArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(ids.Endpoint(binary.BigEndian.Uint64(a.Key.Name[:])))
}

var (
	noteRequest    = owner.New("noteRequest", owner.Again, (*Fleet).noteRequest)
	releaseRequest = owner.NewVoid("releaseRequest", owner.Again, (*Fleet).releaseRequest)
)

// BeginRequest implements api.RequestKeys.
func (f *Fleet) BeginRequest(ctx context.Context, key api.IdempotencyKey) (isCompleted bool, err error) {
	if key.IsZero() {
		return false, nil
	}
	return noteRequest.Call(ctx, f, requestArgs{Key: key})
}

// CompleteRequest implements api.RequestKeys.
func (f *Fleet) CompleteRequest(ctx context.Context, key api.IdempotencyKey) error {
	if key.IsZero() {
		return nil
	}
	return noteRequest.Do(ctx, f, requestArgs{Key: key, Completed: true})
}

// ReleaseRequest implements api.RequestKeys.
func (f *Fleet) ReleaseRequest(ctx context.Context, key api.IdempotencyKey) error {
	if key.IsZero() {
		return nil
	}
	return releaseRequest.Do(ctx, f, requestArgs{Key: key})
}

// noteRequest stores that a request has begun or is completed, and reports whether it was completed before.
func (f *Fleet) noteRequest(ctx context.Context, at owner.Here, a *requestArgs) (wasCompleted bool, err error) {
	ctx, unlock, err := f.lockKey(ctx, a.Key)
	if err != nil {
		return false, err
	}
	defer unlock()
	state, found, err := f.used(at.Shard(), a.Key)
	switch {
	case err != nil || state == requestCompleted:
		return state == requestCompleted, err
	case a.Completed:
		state = requestCompleted
	case found:
		state = requestRepeated
	default:
		state = requestBegun
	}
	record := once(a.Key, f.env.RecordTime(time.Now()))
	var b wire.Batch
	b.Put(wire.ClassOnce, record.Key, record.Value(state))
	return false, at.Commit(ctx, &b)
}

// releaseRequest deletes the record of a request that has begun only once, and is not completed.
func (f *Fleet) releaseRequest(ctx context.Context, at owner.Here, a *requestArgs) error {
	ctx, unlock, err := f.lockKey(ctx, a.Key)
	if err != nil {
		return err
	}
	defer unlock()
	state, found, err := f.used(at.Shard(), a.Key)
	if err != nil || !found || state != requestBegun {
		return err
	}
	var b wire.Batch
	b.Delete(wire.ClassOnce, a.Key.Name[:])
	return at.Commit(ctx, &b)
}
