package connector

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/coverage"
)

// Run works off the jobs of connector devices whose shards are led here, until ctx is
// done; it then waits for what is under way to stop. What is not done is gone on with by
// the next leader.
func (s *Service) Run(ctx context.Context) {
	defer s.working.Wait()
	s.runner.Run(ctx)
}

// lookAfter makes the connector devices that are missing in a shard, and starts their jobs.
func (s *Service) lookAfter(ctx context.Context, at owner.Here) (next time.Time, err error) {
	tenants, err := s.o.Tenants()
	for _, tenant := range tenants {
		if _, shard := s.device(tenant); shard == at.Shard() {
			err = errors.Join(err, s.o.Ensure(ctx, at, tenant))
		}
	}
	return time.Now().Add(lookEvery), errors.Join(err, s.start(ctx, at))
}

// found is a job that a look met.
type found struct {
	id ids.Operation
	*connector.Job
}

// start begins what may begin of a shard, and forgets what is too old.
func (s *Service) start(ctx context.Context, at owner.Here) error {
	var waiting, old []found
	ended := map[string][]found{}
	now := s.o.Env.MaintenanceTime(time.Now())
	err := s.jobs(at.Shard(), func(id ids.Operation, j *connector.Job) {
		switch {
		case j.State == connector.Waiting:
			waiting = append(waiting, found{id, j})
		case j.State == connector.Ended:
			ended[j.Tenant] = append(ended[j.Tenant], found{id, j})
		case now.Sub(id.Time()) > receiveFor:
			old = append(old, found{id, j})
		}
	})
	if err != nil {
		return err
	}
	for _, list := range ended {
		old = append(old, list[:max(len(list)-keepJobs, 0)]...)
	}
	for _, j := range old {
		if err := s.turn(at, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error { forget(j.id, fx); return nil }); err != nil {
			return err
		}
	}
	for _, j := range waiting {
		if run := s.enter(ctx, j.id, j.Tenant); run != nil {
			s.working.Go(func() {
				s.work(run, at, j)
				s.leave(j.id)
			})
		}
	}
	return nil
}

// enter takes a place for a job; nil: there is none, or the tenant has one at work.
func (s *Service) enter(ctx context.Context, id ids.Operation, tenant string) context.Context {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.running) >= maxRunning {
		return nil
	}
	for _, r := range s.running {
		if r.tenant == tenant {
			return nil
		}
	}
	run, cancel := context.WithCancel(ctx)
	s.running[id] = &running{tenant, cancel}
	return run
}

func (s *Service) leave(id ids.Operation) {
	s.mu.Lock()
	s.running[id].cancel()
	delete(s.running, id)
	s.mu.Unlock()
	s.look()
}

// again is how soon a job goes on that could not.
const again = time.Second

// work carries a job out to its end, or until the shard is another node's.
func (s *Service) work(ctx context.Context, at owner.Here, j found) {
	var by *endpoint.Shard
	err := s.turn(at, func(_ time.Time, sh *endpoint.Shard, _ *endpoint.Effects) error { by = sh; return nil })
	if err == nil {
		w := worker{Service: s, at: at, by: by, id: j.id, devices: s.o.Devices(j.Tenant)}
		if j.Kind == connector.Shell {
			err = w.shell(ctx)
		} else {
			err = w.bulk(ctx)
		}
	}
	switch {
	case err == nil, ctx.Err() != nil, errors.Is(err, errOver), errors.Is(err, api.ErrNotFound):
		return
	case !errors.Is(err, endpoint.ErrElsewhere) && !errors.Is(err, api.ErrUnknown):
		s.o.Logger.Warn("an operation of a connector device was interrupted and will be resumed later", "operation", j.id.String(), "error", err)
	}
	timing.Sleep(ctx, again)
}

// worker is what works one job off.
type worker struct {
	*Service
	at      owner.Here
	by      *endpoint.Shard
	id      ids.Operation
	devices Devices
	groups  groups
	consent api.Consent     // of the file's sender, for every line
	unknown []string        // the unknown columns of the lines that have been read
	warned  []string        // warnings about their cells
	watch   *coverage.Watch // nil unless the file updates or removes devices
}
