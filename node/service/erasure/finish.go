package erasure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/fleet/statusindex"
)

const (
	// checkEvery is how often a leader looks for unfinished erasures without being told of one.
	checkEvery = time.Hour
	// retryAfter is the pause after an erasure has failed.
	retryAfter = 5 * time.Second
)

// finishAll is the owner.Job that finishes the erasures of a shard, including those that another leader has begun.
func (s *Service) finishAll(ctx context.Context, at owner.Here) (next time.Time, err error) {
	var unfinished []*history.StoredCutoff
	err = history.WalkCutoffs(s.door.Env.State, at.Shard(), nil, nil, func(c *history.StoredCutoff) bool {
		if c.IsUnfinished {
			unfinished = append(unfinished, c)
		}
		return true
	})
	for _, c := range unfinished {
		err = errors.Join(err, s.In(c.Tenant).finish(ctx, at, c))
	}
	if err != nil {
		return time.Now().Add(retryAfter), err
	}
	return time.Now().Add(checkEvery), nil
}

// finish erases everything that endpoint.Erase has left. Each step can be repeated.
func (s *Service) finish(ctx context.Context, at owner.Here, c *history.StoredCutoff) error {
	j := job{s, at, c.Device, c.Until}
	steps := []func(context.Context) error{j.erasePayloads, j.eraseHistory, j.eraseOperations, j.eraseMessages}
	for _, former := range c.Former {
		if !former.Until.IsZero() { // only the messages of a device stay behind when it moves
			steps = append(steps, job{s.In(former.Tenant), at, c.Device, former.Until}.eraseMessages)
		}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return fmt.Errorf("cannot erase the data of device %s: %w", c.Device, err)
		}
	}
	return at.Tell(ctx, c.Device.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.FinishErasure{Done: c, Reply: reply}
	})
}

// job is the erasure of one device in the service's tenant, at the leader of the device's shard.
type job struct {
	*Service
	at     owner.Here
	device ids.Object
	until  time.Time
}

func (j job) place() (p history.Place, found bool, err error) {
	p = history.Place{State: j.door.Env.State, Shard: j.at.Shard(), Device: j.device}
	p.Tenant, found, err = history.TenantOf(p.State, p.Shard, j.tenant)
	return p, found, err
}

func (j job) eraseHistory(ctx context.Context) error {
	return j.telemetry.In(j.tenant).EraseBefore(ctx, j.at, j.device, j.until)
}

// sweep passes the records with a prefix to visit, a few at a time, and commits what visit writes.
func (j job) sweep(ctx context.Context, class wire.Class, prefix []byte, visit func(owner.ScannedRecord, *wire.Batch) error) error {
	return owner.SweepPrefix(ctx, j.door.Env.State, j.at.Shard(), class, prefix, func(records []owner.ScannedRecord) error {
		var b wire.Batch
		for _, r := range records {
			if err := visit(r, &b); err != nil {
				return err
			}
		}
		return j.at.Commit(ctx, &b)
	})
}

// eachPayload visits the kept payloads that have arrived before the cut-off, or hold a reading from before it.
func (j job) eachPayload(ctx context.Context, visit func(key []byte, b *wire.Batch)) error {
	return j.sweep(ctx, wire.ClassPayload, decoder.KeptPrefix(j.tenant, j.device), func(r owner.ScannedRecord, b *wire.Batch) error {
		kept, _ := decoder.ParseKept(r.Key, r.Value) // a damaged payload has no time, and counts as old
		if endpoint.IsPayloadBefore(&kept, j.until) {
			visit(r.Key, b)
		}
		return nil
	})
}

func (j job) erasePayloads(ctx context.Context) error {
	return j.eachPayload(ctx, func(key []byte, b *wire.Batch) { b.Delete(wire.ClassPayload, key) })
}

// eachOperation visits the device's operations that have ended before the cut-off.
func (j job) eachOperation(ctx context.Context, visit func(ids.Operation, *wire.Batch)) error {
	prefix := wire.EndpointKey(j.device.Endpoint())
	return j.sweep(ctx, wire.ClassByDevice, prefix, func(r owner.ScannedRecord, b *wire.Batch) error {
		key := r.Key[len(prefix):]
		record, _, err := j.door.Env.State.Get(j.at.Shard(), wire.ClassOperation, key, nil)
		op, malformed := operations.Parse(record)
		if malformed == nil && op.Status.Ended() && op.Updated.Before(j.until) {
			visit(op.ID, b)
		}
		return err
	})
}

func (j job) eraseOperations(ctx context.Context) error {
	d, err := j.readDevice(j.device)
	if err != nil || d == nil { // operations follow their device
		return err
	}
	return j.eachOperation(ctx, func(id ids.Operation, b *wire.Batch) {
		operations.Delete(b, j.tenant, j.device.Endpoint(), id)
		statusindex.Delete(b, id)
	})
}

// eraseMessages erases the device's entries in the change log, and then the dead letters that were made from them.
func (j job) eraseMessages(ctx context.Context) error {
	err := j.changes.Erase(ctx, j.at, j.tenant, &changelog.Erasure{Device: j.device, Until: j.until, Survives: j.survives})
	if err != nil {
		return err
	}
	var b wire.Batch
	remove := func(key []byte) { b.Delete(wire.ClassDeadLetter, key) }
	err = subscriptions.EachLetterBefore(j.door.Env.State, j.at.Shard(), j.tenant, j.device, j.until, remove)
	if err != nil {
		return err
	}
	return j.at.Commit(ctx, &b)
}

// survives reports whether the alarm or the operation that a change describes is still stored.
func (j job) survives(c *changelog.Change) (bool, error) {
	if c.Kind == changelog.Operations {
		op, _, malformed := operations.ParseLogged(c.Body)
		if malformed != nil {
			return false, nil
		}
		_, found, err := j.door.Env.State.Get(j.at.Shard(), wire.ClassOperation, wire.OperationKey(op.ID), nil)
		return found, err
	}
	_, alarm, malformed := changelog.ParseAlarm(c)
	place, found, err := j.place()
	if err != nil || !found || malformed != nil {
		return false, err
	}
	report, err := place.Report(alarm.First, true)
	return report != nil, err
}
