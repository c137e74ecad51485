package bulkops

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/internal/present"
	"dormouse/node/owner"
)

// available reports that there may be jobs: nodes of the first release do not know their class.
func (s *Service) available() bool { return s.env.FormatLevel() >= format.Second }

func (s *Service) readJob(from endpoint.State, id int64) (*job, error) {
	if s.available() {
		record, found, err := from.Get(s.home(), wire.ClassBulk, wire.BulkKey(wire.BulkJob, s.tenant, id), nil)
		if err != nil {
			return nil, err
		}
		if found {
			if j, err := parseJob(record); err != nil || j.Campaign == nil || !j.Campaign.Removed || j.step() != finished {
				return j, err
			}
		}
	}
	return nil, backend.Refuse(backend.ErrNotFound, "There is no bulk operation %d.", id)
}

// readJobs returns all of the tenant, the oldest first.
func (s *Service) readJobs(from endpoint.State) ([]*job, error) {
	return s.readJobsWhere(from, func([]byte) bool { return true })
}

// readJobsWhere is readJobs that parses only the wanted records.
func (s *Service) readJobsWhere(from endpoint.State, wanted func(record []byte) bool) (list []*job, err error) {
	if !s.available() {
		return nil, nil
	}
	prefix := wire.BulkPrefix(wire.BulkJob, s.tenant)
	scanned := from.Scan(s.home(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(_, record []byte) bool {
		if !wanted(record) {
			return true
		}
		var j *job
		if j, err = parseJob(record); err == nil {
			list = append(list, j)
		}
		return err == nil
	})
	return list, errors.Join(scanned, err)
}

// writeJobs commits the jobs that decide returns. It runs in a turn of the home shard.
func (s *Service) writeJobs(ctx context.Context, at owner.Here, decide func(now time.Time) ([]*job, error)) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return at.Write(ctx, func(now time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			jobs, err := decide(now.UTC().Truncate(time.Millisecond))
			if err != nil {
				return err
			}
			for _, j := range jobs {
				record, err := j.record()
				if err != nil {
					return err
				}
				fx.Batch.Put(wire.ClassBulk, wire.BulkKey(wire.BulkJob, s.tenant, j.ID), record)
			}
			return nil
		})
	})
}

// changeJob reads a job, changes it and commits it, as one step.
func (s *Service) changeJob(ctx context.Context, at owner.Here, id int64, change func(now time.Time, j *job)) (j *job, err error) {
	err = s.writeJobs(ctx, at, func(now time.Time) (_ []*job, err error) {
		if j, err = s.readJob(s.env.State, id); err == nil {
			change(now, j)
		}
		return []*job{j}, err
	})
	return j, err
}

// part is the targets of one job in a shard that is led here.
type part struct {
	*Service
	at  owner.Here
	job int64
}

func (p part) key(device ids.Object) []byte {
	return device.Append(wire.BulkKey(wire.BulkTarget, p.tenant, p.job))
}

// absent is the state of a device that is no target.
const absent state = -1

func (p part) stateOf(device ids.Object) (state, error) {
	record, found, err := p.env.State.Get(p.at.Shard(), wire.ClassBulk, p.key(device), nil)
	if err != nil || !found {
		return absent, err
	}
	t, err := parseTarget(device, record)
	return t.State, err
}

// chunk is how many targets are read or written at a time.
const chunk = 1000

// chunks visits the targets behind a device as they are stored, until visit wants no more.
func (p part) chunks(ctx context.Context, after ids.Object, visit func([]target) (more bool, err error)) error {
	end := wire.PrefixEnd(wire.BulkKey(wire.BulkTarget, p.tenant, p.job))
	for {
		var list []target
		var malformed error
		err := p.env.State.Scan(p.at.Shard(), wire.ClassBulk, append(p.key(after), 0), end, false, func(key, record []byte) bool {
			var t target
			after = ids.Object(binary.BigEndian.Uint64(key[len(key)-8:]))
			t, malformed = parseTarget(after, record)
			list = append(list, t)
			return malformed == nil && len(list) < chunk
		})
		if err = errors.Join(err, malformed, ctx.Err()); err != nil {
			return err
		}
		if more, err := visit(list); err != nil || !more || len(list) < chunk {
			return err
		}
	}
}

// refresh gives an open or overdue target the state that its operation has now.
func (p part) refresh(t *target) error {
	if !t.State.open() && !t.overdue() {
		return nil
	}
	switch op, err := p.readOperation(t.Operation); {
	case err != nil:
		return err
	case op != nil && op.Status == operations.Failed:
		t.State, t.Reason = failed, present.WithLines(shorten(op.Failure), op)
	case op != nil:
		t.State, t.Reason = state(op.Status), ""
	case t.State.open():
		t.State = removed
	}
	return nil
}

// readOperation returns nil for one that was deleted.
func (p part) readOperation(id ids.Operation) (*operations.Operation, error) {
	record, found, err := p.env.State.Get(p.at.Shard(), wire.ClassOperation, wire.OperationKey(id), nil)
	if err != nil || !found {
		return nil, err
	}
	return operations.Parse(record)
}

// move commits those of the targets whose stored state is still from. The open states count as one.
func (p part) move(ctx context.Context, from state, targets []target) error {
	if len(targets) == 0 {
		return nil
	}
	return p.targetLocks[p.at.Shard()].hold(ctx, func(ctx context.Context) error {
		return p.at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			for _, t := range targets {
				stored, err := p.stateOf(t.Device)
				if err != nil {
					return err
				}
				if stored == from || stored.open() && from.open() {
					fx.Batch.Put(wire.ClassBulk, p.key(t.Device), t.record())
				}
			}
			return nil
		})
	})
}

// receipt implements endpoint.Receipt for one target.
type receipt struct {
	part
	device ids.Object
}

var errNotPlanned = errors.New("bulkops: the device has had its turn")

func (r receipt) Check() error {
	stored, err := r.stateOf(r.device)
	if err == nil && stored != planned {
		err = errNotPlanned
	}
	return err
}

func (r receipt) Write(b *wire.Batch, created ids.Operation) {
	t := target{State: pending, Operation: created}
	b.Put(wire.ClassBulk, r.key(r.device), t.record())
	b.Put(wire.ClassBulk, created.Append(wire.BulkKey(wire.BulkOperation, r.tenant, r.job)), nil)
}
