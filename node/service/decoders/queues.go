package decoders

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// queueArgs identifies a decoder's queue in one shard, and optionally selects a page of the queue's
// dead letters.
type queueArgs struct {
	In      ids.Shard `json:"shard"`
	Decoder string    `json:"decoder"`
	After   []byte    `json:"after,omitempty"` // the time and ID of the dead letter after which the page starts
	Limit   int       `json:"limit,omitempty"`
}

// Shard implements owner.Args.
func (a queueArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

// queueState describes a decoder's queue in one shard: the number of waiting values and dead letters,
// the recent calls, and the progress of re-decoding.
type queueState struct {
	Waiting  int               `json:"waiting"`
	Dead     int               `json:"dead"`
	Calls    []api.DecoderCall `json:"calls,omitempty"`
	Progress *progress         `json:"progress,omitempty"`
}

var decoderState = owner.New("decoderState", owner.Again, (*Service).readQueueState)

// readQueueState returns the state of a decoder's queue in one shard. It runs on the shard's leader.
func (s *Service) readQueueState(_ context.Context, at owner.Here, a *queueArgs) (state queueState, err error) {
	q := s.queueOf(a.Decoder)
	countKeys := func(prefix []byte, count *int) error {
		return s.o.Env.State.Scan(at.Shard(), wire.ClassDecoding, prefix, wire.PrefixEnd(prefix), false, func(_, _ []byte) bool {
			*count++
			return true
		})
	}
	state.Progress, err = s.readProgress(at.Shard(), a.Decoder)
	err = errors.Join(err, countKeys(q.Part(false), &state.Waiting), countKeys(q.Part(true), &state.Dead))
	for _, call := range s.callTracker.recentCalls(q, at.Shard()) {
		device, _ := ids.ParseObject(call.Device) // the tracker has formatted it
		cutoff, cutoffErr := history.ReadCutoff(s.o.Env.State, at.Shard(), q.Tenant, device)
		err = errors.Join(err, cutoffErr)
		if !call.Time.Before(cutoff.Erased) { // the response of an earlier call may show erased readings
			state.Calls = append(state.Calls, call)
		}
	}
	return state, err
}

// eachQueueState fetches the state of a decoder's queue from the leader of each shard, and calls visit
// with each result.
func (s *Service) eachQueueState(ctx context.Context, tenant, name string, visit func(ids.Shard, queueState)) error {
	tenantService := s.In(access.Stored(tenant))
	states, err := owner.AskLeaders(s.o.Door, func(shard ids.Shard) (queueState, error) {
		return decoderState.Call(ctx, tenantService, queueArgs{In: shard, Decoder: name})
	})
	if err != nil {
		return err
	}
	for i := range states {
		visit(ids.Shard(i), states[i])
	}
	return nil
}

// checkExists returns api.ErrNotFound if the tenant has no such decoder.
func (s *Service) checkExists(tenant, name string) error {
	_, _, found, err := s.findDefinition(access.Stored(tenant), name)
	if err == nil && !found {
		err = noDecoder(name)
	}
	return err
}

// DecoderCalls implements api.Decoders. It returns up to keptCalls recent calls of a decoder from
// all shards, newest first.
func (s *Service) DecoderCalls(ctx context.Context, tenant, name string) (list []api.DecoderCall, err error) {
	if err := s.checkExists(tenant, name); err != nil {
		return nil, err
	}
	err = s.eachQueueState(ctx, tenant, name, func(_ ids.Shard, q queueState) { list = append(list, q.Calls...) })
	slices.SortStableFunc(list, func(a, b api.DecoderCall) int { return b.Time.Compare(a.Time) })
	return list[:min(len(list), keptCalls)], err
}

// maxShownValue is the size in bytes of the longest value whose content is included in the list of dead
// letters.
const maxShownValue = 1024

var deadValues = owner.New("deadValues", owner.Again, (*Service).deadValues)

// deadValues returns a page of a queue's dead letters (values that could not be decoded) in one shard.
// It omits the content of long values and of secret resources.
func (s *Service) deadValues(_ context.Context, at owner.Here, a *queueArgs) (list []api.DeadValue, err error) {
	deadPrefix := s.queueOf(a.Decoder).Part(true)
	from := deadPrefix
	if len(a.After) > 0 {
		from = append(append(slices.Clone(deadPrefix), a.After...), 0) // the first possible key after it
	}
	err = wire.Walk(s.o.Env.State, at.Shard(), wire.ClassDecoding, from, wire.PrefixEnd(deadPrefix), false, func(key, value []byte) (bool, error) {
		p, err := decoding.ParsePlace(key)
		var j decoding.Job
		if err == nil {
			j, err = decoding.ParseJob(value)
		}
		if err != nil || len(list) == a.Limit {
			return false, err
		}
		one := api.DeadValue{
			ID: p.ID.String(), Time: j.At, Since: p.Due.UTC(), Device: j.Device.String(), Path: j.Path.String(),
			Bytes: len(j.Value), Attempts: int(j.Tried), Failure: j.Failure,
		}
		if len(j.Value) <= maxShownValue && !s.o.Env.ModelOf(s.tenant).Secret(j.Path) {
			one.Value = hex.EncodeToString(j.Value)
		}
		list = append(list, one)
		return true, nil
	})
	return list, err
}

// deadLettersPerCall is the maximum number of dead letters that a shard returns in one response.
const deadLettersPerCall = 200

// DeadValues returns a page of a decoder's dead letters, the values that it could not decode. The argument
// after is the cursor at which the page continues, and the argument most limits the page's length. The list
// is ordered by shard, and oldest first within each shard. DeadValues implements api.Decoders.
func (s *Service) DeadValues(ctx context.Context, tenant, name, after string, most int) (list []api.DeadValue, err error) {
	if err := s.checkExists(tenant, name); err != nil {
		return nil, err
	}
	tenantService := s.In(access.Stored(tenant))
	a := queueArgs{Decoder: name}
	a.setCursor(after)
	for a.In < ids.Shard(s.o.Env.Shards) && len(list) < most {
		a.Limit = min(most-len(list), deadLettersPerCall)
		page, err := deadValues.Call(ctx, tenantService, a)
		if err != nil {
			return nil, err
		}
		for i := range page {
			page[i].Cursor = encodeCursor(a.In, &page[i])
		}
		list = append(list, page...)
		if len(page) < a.Limit { // the shard has no more dead letters
			a.In++
			a.After = nil
		} else {
			a.setCursor(page[len(page)-1].Cursor)
		}
	}
	return list, nil
}

// setCursor sets the shard and position so that the next page of dead letters starts after the given
// cursor. It ignores a malformed cursor.
func (a *queueArgs) setCursor(cursor string) {
	const shardBytes, timeBytes, idBytes = 2, 8, 8
	if raw, err := hex.DecodeString(cursor); err == nil && len(raw) == shardBytes+timeBytes+idBytes {
		a.In = ids.Shard(binary.BigEndian.Uint16(raw))
		a.After = raw[shardBytes:]
	}
}

// encodeCursor returns the paging cursor that points after a dead letter. The cursor is the hex
// encoding of the dead letter's shard, time and ID.
func encodeCursor(shard ids.Shard, v *api.DeadValue) string {
	id, _ := ids.ParseOperation(v.ID) // cannot fail: deadValues formatted the ID
	b := binary.BigEndian.AppendUint16(nil, uint16(shard))
	b = binary.BigEndian.AppendUint64(b, uint64(v.Since.UnixMilli()))
	return hex.EncodeToString(id.Append(b))
}

// retryArgs selects the dead letters in one shard that retryDead puts back into the queue.
type retryArgs struct {
	In      ids.Shard     `json:"shard"`
	Decoder string        `json:"decoder"`
	ID      ids.Operation `json:"id,omitempty"` // 0 selects all dead letters
	Before  int64         `json:"before"`       // select only dead letters created before this time, in Unix ms
}

// Shard implements owner.Args.
func (a retryArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

// maxRetryBatch and maxRetryBatchBytes limit the number and the total size of the dead letters (undecodable values)
// that [Service.retryDead] requeues in one batch.
const (
	maxRetryBatch      = 100
	maxRetryBatchBytes = 1 << 20
)

var retryDead = owner.New("retryDead", owner.Again, (*Service).retryDead)

// retryDead moves one batch of dead letters back into the decoder's queue, and returns how many it
// moved. It also resets the decoder's circuit breaker, so that calls resume immediately.
func (s *Service) retryDead(ctx context.Context, at owner.Here, a *retryArgs) (count int, err error) {
	q := s.queueOf(a.Decoder)
	deadPrefix := q.Part(true)
	count, err = owner.Result(func(count *int) error {
		return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
			var itemErr error
			size := 0
			err := s.o.Env.State.Scan(a.In, wire.ClassDecoding, deadPrefix, wire.PrefixEnd(deadPrefix), false, func(key, value []byte) bool {
				p, err := decoding.ParsePlace(key)
				itemErr = err
				if err != nil || p.Due.UnixMilli() >= a.Before {
					return false
				}
				if a.ID != 0 && p.ID != a.ID {
					return true
				}
				j, err := decoding.ParseJob(value)
				if err == nil {
					err = shard.Decoding().Retry(now, &p, &j, &fx.Batch)
				}
				itemErr = err
				*count++
				size += len(value)
				return err == nil && a.ID == 0 && *count < maxRetryBatch && size < maxRetryBatchBytes
			})
			if err = errors.Join(err, itemErr); err != nil {
				shard.Decoding().Forget()
			}
			fx.Replies = append(fx.Replies, shard.ForgetLost)
			return err
		})
	})
	if err != nil {
		return 0, err
	}
	s.callTracker.resetBreaker(q)
	s.Look(a.In)
	return count, nil
}

// RetryDecoder implements api.Decoders. It requeues the dead letter with the given ID, or all of
// the decoder's dead letters if id is empty, and returns how many it requeued. It processes the shards
// in order, using as many batches as each shard needs.
func (s *Service) RetryDecoder(ctx context.Context, tenant, name, id string) (count int, err error) {
	if err := s.checkExists(tenant, name); err != nil {
		return 0, err
	}
	tenantService := s.In(access.Stored(tenant))
	a := retryArgs{Decoder: name, Before: time.Now().UnixMilli() + 1}
	last := ids.Shard(s.o.Env.Shards) - 1
	if id != "" {
		a.ID, err = ids.ParseOperation(id)
		if err != nil || a.ID == 0 || a.ID.Shard() > last {
			return 0, api.Refuse(api.ErrNotFound, "There is no dead letter %.40q.", id)
		}
		a.In = a.ID.Shard()
		last = a.In
	}
	for a.In <= last {
		n, err := retryDead.Call(ctx, tenantService, a)
		if err != nil {
			return count, err
		}
		count += n
		if shardDone := n == 0 || a.ID != 0; shardDone {
			a.In++
		}
	}
	if a.ID != 0 && count == 0 {
		return 0, api.Refuse(api.ErrNotFound, "There is no dead letter %s.", id)
	}
	return count, nil
}
