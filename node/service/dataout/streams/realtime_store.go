package streams

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// maxSessions is the maximum number of sessions per user and tenant. When it is reached, a new
// session replaces the session that has been idle the longest.
const maxSessions = 256

var (
	editMethod = owner.NewVoid("editRealtimeSession", owner.Again, (*Realtime).editHere)
	dropMethod = owner.NewVoid("dropRealtimeSessions", owner.Again, (*Realtime).dropHere)
)

type editArgs struct {
	owner.InShard
	Key  []byte `json:"key"`
	Edit edit   `json:"edit"`
}

// load reads a Bayeux session from the leader of its shard. It returns errUnknownClient if the session
// does not exist or has expired.
func (s *Realtime) load(id clientID) (*session, error) {
	return readSession(s.o.State, id.shard(s.env.Shards), id.key())
}

func readSession(state wire.Reader, shard ids.Shard, key []byte) (*session, error) {
	value, found, err := state.Get(shard, wire.ClassRealtime, key, nil)
	if err != nil || !found {
		return nil, cmp.Or(err, errUnknownClient)
	}
	stored, err := parseSession(value)
	if err == nil && stored.idle(time.Now()) > sessionLife {
		return nil, errUnknownClient
	}
	return stored, err
}

// edit commits a change to a Bayeux session at the leader of its shard. Unless the change only advances
// the position, it also wakes this node's polls of that session.
func (s *Realtime) edit(ctx context.Context, id clientID, e edit) error {
	e.Revision = rand.Uint64() | 1
	err := editMethod.Do(ctx, s.In(access.Stored(id.tenant)), editArgs{owner.In(id.shard(s.env.Shards)), id.key(), e})
	if e.Advance == 0 {
		s.edits.announce(id)
	}
	return err
}

// editHere runs at the leader of a session's shard, and creates, changes or deletes the session.
func (s *Realtime) editHere(ctx context.Context, at owner.Here, a *editArgs) error {
	return s.write(ctx, at, func(b *wire.Batch) error {
		e := &a.Edit
		now := time.Now()
		if e.Delete {
			b.Delete(wire.ClassRealtime, a.Key)
			return nil
		}
		stored, err := readSession(s.env.State, at.Shard(), a.Key)
		if e.Create != nil && errors.Is(err, errUnknownClient) {
			stored, err = e.Create, s.makeRoom(b, at.Shard(), a.Key[:max(len(a.Key)-secretLen, 0)])
		}
		if err == nil {
			err = stored.apply(e, now)
		}
		if err == nil {
			b.Put(wire.ClassRealtime, a.Key, stored.marshal())
		}
		return err
	})
}

// write calls the callback decide to fill a batch, and commits that batch to the shard. It holds the shard's
// lock during both steps. Reads see only committed data, so without the lock, the callback could overlook
// another caller's uncommitted write.
func (s *Realtime) write(ctx context.Context, at owner.Here, decide func(*wire.Batch) error) error {
	lock := s.locks[at.Shard()]
	select {
	case lock <- struct{}{}:
		defer func() { <-lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.o.Door.Barrier(ctx, at.Shard()); err != nil {
		return err
	}
	var b wire.Batch
	if err := decide(&b); err != nil || b.Len() == 0 {
		return err
	}
	return at.Commit(context.WithoutCancel(ctx), &b)
}

// scan calls f with the key and the idle time of each session in a shard whose key starts with prefix.
// A session that cannot be decoded is reported as expired.
func (s *Realtime) scan(shard ids.Shard, prefix []byte, f func(key []byte, idle time.Duration)) error {
	return s.env.State.Scan(shard, wire.ClassRealtime, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		stored, _ := parseSession(value)
		f(key, cmp.Or(stored, new(session)).idle(time.Now()))
		return true
	})
}

// makeRoom adds the deletion of a user's longest-idle session to b if that user already has
// maxSessions. user is the key prefix of the user's sessions.
func (s *Realtime) makeRoom(b *wire.Batch, shard ids.Shard, user []byte) error {
	var oldest []byte
	count := 0
	longest := time.Duration(0)
	err := s.scan(shard, user, func(key []byte, idle time.Duration) {
		count++
		if oldest == nil || idle > longest {
			oldest = bytes.Clone(key)
			longest = idle
		}
	})
	if count >= maxSessions {
		b.Delete(wire.ClassRealtime, oldest)
	}
	return err
}

// sweep deletes the expired Bayeux sessions of a shard. A session expires by the wall clock, but its record stays until
// the maintenance time agrees.
func (s *Realtime) sweep(ctx context.Context, at owner.Here) error {
	now := s.env.MaintenanceTime(time.Now())
	return owner.Sweep(ctx, s.env.State, at.Shard(), wire.ClassRealtime, func(records []owner.ScannedRecord) error {
		return s.write(ctx, at, func(b *wire.Batch) error { // the sessions are read again under the lock
			end := append(records[len(records)-1].Key, 0)
			return s.env.State.Scan(at.Shard(), wire.ClassRealtime, records[0].Key, end, false, func(key, value []byte) bool {
				if stored, _ := parseSession(value); stored == nil || stored.idle(now) > sessionLife {
					b.Delete(wire.ClassRealtime, key)
				}
				return true
			})
		})
	})
}

// hasSessions reports whether a shard may have sessions in the given key range. It also returns true if
// the store cannot be read.
func (s *Realtime) hasSessions(shard ids.Shard, from, to []byte) (found bool) {
	err := s.env.State.Scan(shard, wire.ClassRealtime, from, to, false, func(_, _ []byte) bool {
		found = true
		return false
	})
	return found || err != nil
}

// RemoveTenant deletes all Bayeux sessions of a tenant. tenant must be in its stored form (see
// access.Stored).
func (s *Realtime) RemoveTenant(ctx context.Context, tenant string) error {
	_, err := owner.AskShards(s.env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return dropMethod.Call(ctx, s.In(tenant), owner.In(shard))
	})
	return err
}

func (s *Realtime) dropHere(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	return s.write(ctx, at, func(b *wire.Batch) error {
		from := tenantPrefix(s.tenant)
		if to := wire.PrefixEnd(from); s.hasSessions(at.Shard(), from, to) {
			b.DeleteRange(wire.ClassRealtime, from, to)
		}
		return nil
	})
}
