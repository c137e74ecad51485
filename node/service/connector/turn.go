package connector

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// turn runs f on the goroutine of a shard and waits for the commit of what it wants: an
// error of f wants nothing.
func (s *Service) turn(at owner.Here, f func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error) error {
	done := make(chan error, 1)
	err := at.Do(func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) {
		refused := f(now, sh, fx)
		if refused != nil {
			fx.Batch.Reset()
		}
		fx.Replies = append(fx.Replies, func(err error) {
			if refused == nil {
				refused = lost(err)
			}
			done <- refused
		})
	}, func(err error) { done <- notDone(err) })
	if err != nil {
		return notDone(err)
	}
	return <-done
}

// notDone is the error of what was not begun: another node may be asked.
func notDone(err error) error {
	if errors.Is(err, endpoint.ErrMoved) {
		err = endpoint.ErrElsewhere
	}
	return fmt.Errorf("%w (%w)", api.Refuse(api.ErrBusy, "The connector device is moving to another node, or this node is overloaded. Try again."), err)
}

// lost is the error of what may have been committed.
func lost(err error) error {
	switch {
	case errors.Is(err, endpoint.ErrMoved):
		return notDone(err)
	case errors.Is(err, endpoint.ErrElsewhere), errors.Is(err, endpoint.ErrClosed):
		return fmt.Errorf("%w: %v", api.ErrUnknown, err)
	case errors.Is(err, endpoint.ErrFull):
		return fmt.Errorf("%w: %v", api.ErrFull, err)
	}
	return err
}

// errOver says that a job has ended, by who cancelled it or by another node.
var errOver = errors.New("the job has already ended")

// stored is a job with its operation.
type stored struct {
	*connector.Job
	op  *operations.Operation
	log *changelog.Subject // the connector device, where the job is being changed
}

// read reads both; found is false where there is no such job. The operation is nil while
// the file is on its way.
func (s *Service) read(state wire.Reader, id ids.Operation) (j stored, found bool, err error) {
	raw, found, err := state.Get(id.Shard(), wire.ClassJob, wire.OperationKey(id), nil)
	if err != nil || !found {
		return j, false, err
	}
	if j.Job, err = connector.ParseJob(raw); err != nil {
		return j, false, err
	}
	raw, there, err := state.Get(id.Shard(), wire.ClassOperation, wire.OperationKey(id), nil)
	if err == nil && there {
		j.op, err = operations.Parse(raw)
	}
	return j, err == nil, err
}

// change changes a job and its operation as one step. by, where it is not nil, is the
// leadership that the caller began under: under another one nothing is changed.
func (s *Service) change(at owner.Here, id ids.Operation, by *endpoint.Shard, f func(now time.Time, j stored, fx *endpoint.Effects) error) error {
	lock := &s.stripe[uint64(id)%uint64(len(s.stripe))]
	lock.Lock()
	defer lock.Unlock()
	return s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
		if by != nil && by != sh {
			return endpoint.ErrElsewhere
		}
		j, found, err := s.read(s.o.Env.State, id)
		if err == nil && !found {
			err = api.Refuse(api.ErrNotFound, "There is no operation with ID %s.", id)
		}
		if err != nil {
			return err
		}
		var before operations.Status
		if j.log = s.subject(now, sh, j.Tenant); j.op != nil {
			before = j.op.Status
		}
		if err := f(now, j, fx); err != nil {
			return err
		}
		if j.op != nil && j.op.Status.Ended() && !before.Ended() {
			j.op.Updated = s.o.Env.RecordTime(now)
		}
		if j.put(id, fx); j.op != nil {
			operations.Log(&fx.Batch, j.log, before, j.op)
		}
		return nil
	})
}

func (j stored) put(id ids.Operation, fx *endpoint.Effects) {
	fx.Batch.Put(wire.ClassJob, wire.OperationKey(id), j.Append(nil))
	if j.op != nil {
		operations.Save(&fx.Batch, j.op)
	}
}

// publish writes a job together with its new operation.
func (j stored) publish(fx *endpoint.Effects) {
	fx.Batch.Put(wire.ClassJob, wire.OperationKey(j.op.ID), j.Append(nil))
	operations.CreateUnqueued(&fx.Batch, j.Tenant, j.op)
	operations.Log(&fx.Batch, j.log, 0, j.op)
}

// forget deletes a job with its file and results, but not its operation.
func forget(id ids.Operation, fx *endpoint.Effects) {
	key := wire.OperationKey(id)
	fx.Batch.Delete(wire.ClassJob, key)
	fx.Batch.DeleteRange(wire.ClassPiece, key, wire.PrefixEnd(key))
}
