package retention

import (
	"cmp"
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet/statusindex"
)

// OperationExpiry deletes the expired operations of the shards that a node leads. Tenants are given in their stored form.
type OperationExpiry struct {
	Door    *owner.Door
	Tenants func() ([]string, error)
	Policy  func(tenant string) (OperationPolicy, error)
	// TenantOf returns the tenant of a device, or of another managed object that has operations.
	TenantOf func(ids.Object) (tenant string, found bool, err error)
	// NeededIn returns a function that reports whether a bulk operation or campaign needs an operation of the shard.
	NeededIn func(owner.Here) (func(*operations.Operation) (bool, error), error)
	// OfKeptRuns returns a function that reports whether an operation belongs to one of the last runs of a schedule. The
	// default period does not apply to such an operation.
	OfKeptRuns func() func(tenant string, op *operations.Operation) (bool, error)
}

// Task returns the maintenance task that calls Expire.
func (s *OperationExpiry) Task() *owner.Runner {
	return s.Door.NewMaintenance(owner.Task{Name: "operation-expiry", Every: time.Hour, Delay: time.Minute}, s.Expire)
}

// Expire makes one pass over a shard.
func (s *OperationExpiry) Expire(ctx context.Context, at owner.Here) error {
	env := s.Door.Env
	p := pass{OperationExpiry: s, at: at, now: env.MaintenanceTime(time.Now()).UTC(), isOfKeptRun: s.OfKeptRuns()}
	c, err := s.loadCursors(at.Shard(), p.now)
	if err == nil {
		err = p.examineDeferred(ctx)
	}
	if err != nil {
		return err
	}
	for i := range c.periods {
		err = p.advance(ctx, &c, i)
		if err != nil {
			return err
		}
	}
	return nil
}

// pass is the state of one call of Expire.
type pass struct {
	*OperationExpiry
	at       owner.Here
	now      time.Time
	isNeeded func(*operations.Operation) (bool, error) // nil until the first operation is due
	policies map[string]OperationPolicy                // read again in each step, so that a removed rule soon stops deleting

	isOfKeptRun func(tenant string, op *operations.Operation) (bool, error)
}

func (p *pass) cutoff(days int64) time.Time { return p.now.AddDate(0, 0, -int(days)) }

// examineDeferred examines the operations that earlier passes could not delete yet.
func (p *pass) examineDeferred(ctx context.Context) error {
	state := p.Door.Env.State
	shard := p.at.Shard()
	return owner.SweepPrefix(ctx, state, shard, wire.ClassOperationIndex, deferredPrefix, func(entries []owner.ScannedRecord) error {
		var b wire.Batch
		p.policies = map[string]OperationPolicy{}
		for _, entry := range entries {
			record, _, err := state.Get(shard, wire.ClassOperation, entry.Key[len(deferredPrefix):], nil)
			if err != nil {
				return err
			}
			if isDeferred, err := p.examine(&b, record); err != nil {
				return err
			} else if !isDeferred {
				b.Delete(wire.ClassOperationIndex, entry.Key)
			}
		}
		return p.at.Commit(ctx, &b)
	})
}

// advance examines the operations that have reached the age of cursor i.
func (p *pass) advance(ctx context.Context, c *cursors, i int) error {
	shard := p.at.Shard()
	for end := ids.NextOperation(shard, p.cutoff(c.periods[i]), 0); c.next[i] < end; {
		records, _, err := owner.ReadStep(p.Door.Env.State, shard, wire.ClassOperation, wire.OperationKey(c.next[i]), wire.OperationKey(end))
		if err != nil || len(records) == 0 {
			return err
		}
		var b wire.Batch
		p.policies = map[string]OperationPolicy{}
		for _, r := range records {
			id := ids.Operation(binary.BigEndian.Uint64(r.Key))
			if isDeferred, err := p.examine(&b, r.Value); err != nil {
				return err
			} else if isDeferred {
				b.Put(wire.ClassOperationIndex, deferredKey(id), nil)
			}
			c.next[i] = id + 1
		}
		c.put(&b)
		commitErr := p.at.Commit(ctx, &b)
		pauseErr := owner.Pause(ctx)
		if err := cmp.Or(commitErr, pauseErr); err != nil {
			return err
		}
	}
	return nil
}

// examine writes the deletion of an operation to b if the operation has expired. It returns true if the operation must
// stay although it was created before its cutoff, because no cursor will come to it again.
func (p *pass) examine(b *wire.Batch, record []byte) (isDeferred bool, err error) {
	op, err := operations.Parse(record)
	if err != nil {
		return false, nil // a deleted or damaged record must not hold up the others
	}
	tenant, found, err := p.TenantOf(op.Device)
	if err != nil || !found {
		return false, err
	}
	policy, isCached := p.policies[tenant]
	if !isCached {
		if policy, err = p.Policy(tenant); err != nil {
			return false, err
		}
		p.policies[tenant] = policy
	}
	days := policy.daysOf(op)
	if days == 0 || !op.Created().Before(p.cutoff(days)) {
		return false, nil
	}
	if !policy.hasRuleFor(op) {
		// Such an operation is not deferred, because its schedule deletes it. If the schedule is removed, the cursors find the
		// operation when they start over.
		isKept, err := p.isOfKeptRun(tenant, op)
		if err != nil || isKept {
			return false, err
		}
	}
	switch {
	case !op.Status.Ended() || !op.Updated.Before(p.cutoff(days)):
		return true, nil
	case p.isNeeded == nil:
		if p.isNeeded, err = p.NeededIn(p.at); err != nil {
			return false, err
		}
	}
	if isNeeded, err := p.isNeeded(op); err != nil || isNeeded {
		return true, err
	}
	operations.Delete(b, tenant, op.Endpoint, op.ID)
	if op.Status == operations.Failed {
		statusindex.Delete(b, op.ID)
	}
	if key := wire.OperationKey(op.ID); op.Device == p.Door.Env.Key.Connector(tenant) { // the results of an import go with it
		b.Delete(wire.ClassJob, key)
		b.DeleteRange(wire.ClassPiece, key, wire.PrefixEnd(key))
	}
	return false, nil
}
