package bulkops

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

const (
	// keepFinished is how many finished jobs of a tenant are kept, and how many campaigns beside
	// them. Their operations stay.
	keepFinished = 200
	// callsAtOnce is how many calls of one job are under way at a time.
	callsAtOnce = 8
	// lookEvery is how often Run looks for jobs when nothing tells it to.
	lookEvery = 10 * time.Second
)

// Led says that a shard is led here from now on. It does not wait.
func (s *Service) Led(shard ids.Shard) { s.runner.Wake(shard) }

// Run drives the jobs of all tenants whose home shard is led here, until ctx is done.
func (s *Service) Run(ctx context.Context) {
	defer s.working.Wait()
	s.working.Go(func() { s.correct.Run(ctx) })
	s.working.Go(func() { s.forwardAsks(ctx) })
	s.runner.Run(ctx)
}

// look starts a worker for each unfinished job of a shard, and drops the oldest finished ones. It
// also drops removed campaigns, but never the newest job of a tenant: see nextID.
func (s *Service) look(ctx context.Context, at owner.Here) (next time.Time, err error) {
	var old []jobName
	type kind struct {
		tenant   string
		campaign bool
	}
	kept, seen := map[kind]int{}, map[string]bool{}
	prefix := []byte{byte(wire.BulkJob)}
	err = s.env.State.Scan(at.Shard(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), true, func(key, record []byte) bool {
		name, ok := parseJobKey(key)
		newest := !seen[name.tenant]
		seen[name.tenant] = true
		switch {
		case !ok:
		case !isFinished(record):
			s.startWorker(ctx, at, name)
		case !newest && isRemovedCampaign(record):
			old = append(old, name)
		case kept[kind{name.tenant, IsCampaign(record)}] < keepFinished:
			kept[kind{name.tenant, IsCampaign(record)}]++
		default:
			old = append(old, name)
		}
		return true
	})
	for _, name := range old {
		err = errors.Join(err, s.In(name.tenant).drop(ctx, name.id))
	}
	return time.Now().Add(lookEvery), err
}

func (s *Service) startWorker(ctx context.Context, at owner.Here, name jobName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.workers[name] != nil {
		return
	}
	w := &worker{Service: s.In(name.tenant), at: at, id: name.id, changed: make(chan struct{}, 1), progressed: time.Now()}
	s.workers[name] = w.changed
	s.working.Go(func() {
		w.run(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.workers, name)
		if ctx.Err() != nil {
			s.runner.Wake(at.Shard()) // the lead may be back already
		}
	})
}

// wake tells the worker of a job that it was changed, and Run that there may be a new one.
func (s *Service) wake(id int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	signal(s.workers[jobName{s.tenant, id}])
	s.runner.Wake(s.home())
}

// drop deletes a job, or all of the tenant for 0. The home shard comes last, so that a drop
// which fails halfway is found again.
func (s *Service) drop(ctx context.Context, id int64) error {
	others := slices.DeleteFunc(s.allShards(), func(shard ids.Shard) bool { return shard == s.home() })
	err := inParallel(others, callsAtOnce, func(_ int, shard ids.Shard) error { return dropRecords.Do(ctx, s, address{shard, id}) })
	if err != nil {
		return err
	}
	return dropRecords.Do(ctx, s, address{s.home(), id})
}

// DropAll deletes the jobs of a tenant that is being removed.
func (s *Service) DropAll(ctx context.Context) error {
	if jobs, err := s.readJobs(s.o.State); err != nil || len(jobs) == 0 {
		return err
	}
	return s.drop(ctx, 0)
}

func (s *Service) allShards() (list []ids.Shard) {
	for shard := range ids.Shard(s.env.Shards) {
		list = append(list, shard)
	}
	return list
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
