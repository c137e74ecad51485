package connector

import (
	"cmp"
	"encoding/binary"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Submit makes an operation of a command text. once is as that of an endpoint.Submit.
func (s *Service) Submit(at owner.Here, tenant string, n platform.NewOperation, once *endpoint.Once) (op operations.Operation, err error) {
	if _, err := connector.Parse(n.Text); err != nil {
		return op, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	device, shard := s.device(tenant)
	s.begins.Lock()
	defer s.begins.Unlock()
	err = s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
		most := s.o.Env.Settings().MaxQueued
		if err := s.room(tenant, shard, most, func(k connector.Kind) bool { return k == connector.Shell }); err != nil {
			return err
		}
		op = operations.Operation{
			ID: sh.NextOperation(now), Endpoint: device.Endpoint(), Device: device, Status: operations.Pending, Text: n.Text, Retry: n.Retry, Updated: now,
			Creator: n.Creator,
		}
		if len(n.Fragments) > 0 {
			op.Extra = string(n.Fragments.Append(nil))
		}
		j := stored{&connector.Job{Kind: connector.Shell, State: connector.Waiting, Tenant: tenant}, &op, s.subject(now, sh, tenant)}
		j.publish(fx)
		if once != nil {
			fx.Batch.Put(wire.ClassOnce, once.Key, once.Value(uint64(op.ID)))
		}
		return nil
	})
	s.look()
	return op, err
}

// room reports whether the tenant may have another job of some kinds.
func (s *Service) room(tenant string, shard ids.Shard, most int, counts func(connector.Kind) bool) error {
	if s.o.Env.Full() {
		return api.ErrFull
	}
	n := 0
	err := s.jobs(shard, func(_ ids.Operation, j *connector.Job) {
		if j.Tenant == tenant && j.State != connector.Ended && counts(j.Kind) {
			n++
		}
	})
	if err == nil && n >= most {
		err = api.Refuse(api.ErrLimit, "The connector device has reached its limit of %d unfinished operations of this kind. "+
			"Wait for one to finish, or cancel one.", n)
	}
	return err
}

// jobs visits those of a shard that is led here, in the order of their operations.
func (s *Service) jobs(shard ids.Shard, visit func(ids.Operation, *connector.Job)) (err error) {
	scanned := s.o.Env.State.Scan(shard, wire.ClassJob, nil, nil, false, func(key, value []byte) bool {
		var j *connector.Job
		if j, err = connector.ParseJob(value); err == nil && len(key) == 8 {
			visit(ids.Operation(binary.BigEndian.Uint64(key)), j)
		}
		return err == nil
	})
	if scanned != nil {
		return scanned
	}
	return err
}

// Cancel ends an operation that has not ended. What is done stays.
func (s *Service) Cancel(at owner.Here, id ids.Operation, reason string) (op operations.Operation, err error) {
	reason = cmp.Or(reason, "cancelled")
	err = s.change(at, id, nil, func(now time.Time, j stored, fx *endpoint.Effects) error {
		if j.op == nil || j.State == connector.Ended {
			return errOver
		}
		j.End(j.op, reason)
		s.show(now, j)
		s.dropFile(id, fx)
		op = *j.op
		return nil
	})
	s.stop(id)
	return op, err
}

// Drop deletes an operation with its file and results, and ends it before if need be.
func (s *Service) Drop(at owner.Here, tenant string, id ids.Operation) error {
	lock := &s.stripe[uint64(id)%uint64(len(s.stripe))]
	lock.Lock()
	defer lock.Unlock()
	err := s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
		s.delete(tenant, id, fx)
		operations.LogDeletion(&fx.Batch, s.subject(now, sh, tenant), id)
		return nil
	})
	s.stop(id)
	return err
}

// stop ends the work on a job here.
func (s *Service) stop(id ids.Operation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.running[id]; r != nil {
		r.cancel()
	}
}

// dropFile deletes what of a job nobody needs when it has ended: the file, which has keys.
func (s *Service) dropFile(id ids.Operation, fx *endpoint.Effects) {
	fx.Batch.DeleteRange(wire.ClassPiece, connector.FileKey(id, 0), connector.ResultKey(id, 0))
}

// show lets the operation of a file tell how far it is. Those of commands tell their
// own results.
func (s *Service) show(now time.Time, j stored) {
	j.op.Updated = now
	if j.Kind != connector.Shell {
		j.Show(j.op, now, api.ResultsAddress(j.op.ID))
	}
}
