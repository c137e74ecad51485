package wakeup

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// callsAtOnce is the number of concurrent calls that one node makes for one lane.
	callsAtOnce = 64
	// recheckEvery is the interval at which a worker looks at the requests that it has kept.
	recheckEvery = time.Second
	// retryAfter is the pause after the store or the cluster has failed.
	retryAfter = 5 * time.Second
	// idleDispatch is the interval at which a shard is checked for requests that nobody has announced.
	idleDispatch = time.Minute
)

type workerKey struct {
	shard ids.Shard
	lane  waking.Lane
}

// worker handles the requests of one lane in one shard. It exists only while there are such requests.
type worker struct {
	*Service
	at    owner.Here
	lane  waking.Lane
	slots chan struct{}
}

// dispatch ensures that each lane with requests in the shard has a worker, and tells the worker to look at them.
func (s *Service) dispatch(ctx context.Context, at owner.Here) (time.Time, error) {
	from := []byte{waking.KindRequest}
	end := wire.PrefixEnd(from)
	for {
		var first *waking.Request
		err := wire.Walk(s.env.State, at.Shard(), wire.ClassWake, from, end, false, func(key, value []byte) (bool, error) {
			r, err := waking.ParseRequest(key, value)
			first = &r
			return false, err
		})
		if err != nil || first == nil {
			return time.Now().Add(idleDispatch), err
		}
		s.startWorker(ctx, at, first.Lane)
		from = wire.PrefixEnd(first.Prefix())
	}
}

func (s *Service) startWorker(ctx context.Context, at owner.Here, lane waking.Lane) {
	key := workerKey{at.Shard(), lane}
	announced, isRunning := s.workers.LoadOrStore(key, make(chan struct{}, 1))
	if isRunning {
		timing.Wake(announced.(chan struct{}))
		return
	}
	slots, _ := s.slots.LoadOrStore(lane, make(chan struct{}, callsAtOnce))
	w := &worker{s, at, lane, slots.(chan struct{})}
	s.working.Go(func() {
		w.run(ctx, announced.(chan struct{}))
		s.workers.Delete(key)
		s.Notify(at.Shard()) // a request may have arrived after the last pass
	})
}

// run makes passes over the lane until it is empty, or until ctx ends with the shard's leadership.
func (w *worker) run(ctx context.Context, announced <-chan struct{}) {
	for ctx.Err() == nil {
		began := time.Now()
		isEmpty, err := w.pass(ctx)
		if err != nil {
			w.pauseAfter(ctx, err)
			continue
		}
		if isEmpty {
			return
		}
		if w.lane.IsBulk { // a large lane is read less often, so that its passes do not keep a core busy
			timing.Sleep(ctx, min(10*time.Since(began), retryAfter))
		}
		timing.SleepOrWake(ctx, recheckEvery, announced)
	}
}

func (w *worker) pauseAfter(ctx context.Context, err error) {
	if ctx.Err() == nil && !errors.Is(err, endpoint.ErrElsewhere) {
		w.door.Logger.Warn("cannot handle a request to wake a device", "tenant", access.Named(w.lane.Tenant), "error", err)
	}
	timing.Sleep(ctx, retryAfter)
}

// pass decides about each request of the lane, and reports whether there were none.
func (w *worker) pass(ctx context.Context) (isEmpty bool, err error) {
	isEmpty = true
	err = owner.SweepPrefix(ctx, w.env.State, w.at.Shard(), wire.ClassWake, w.lane.Prefix(), func(records []owner.ScannedRecord) error {
		isEmpty = false
		return w.step(ctx, records)
	})
	return isEmpty, err
}

// step ends the requests that need no call with one commit, and then starts the calls of the others.
func (w *worker) step(ctx context.Context, records []owner.ScannedRecord) error {
	webhook, err := w.load(access.Named(w.lane.Tenant))
	if err != nil {
		return err
	}
	var ended wire.Batch
	var due []waking.Request
	for _, stored := range records {
		r, err := waking.ParseRequest(stored.Key, stored.Value)
		if err != nil {
			return err
		}
		if _, isCalling := w.calling.Load(r.Endpoint); isCalling { // its outcome decides about this request
			continue
		}
		facts, err := w.decide(r, &webhook, &ended)
		if err != nil {
			return err
		}
		if facts != nil {
			due = append(due, r)
		}
	}
	if err := w.commit(ctx, &ended); err != nil {
		return err
	}
	for _, r := range due {
		select {
		case w.slots <- struct{}{}:
			w.startCall(ctx, r)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// decide returns the facts about a request if it needs a call. Otherwise it returns nil, and adds the end of the request to
// the batch unless the request is to be kept. The caller must know that no other call for the device is in progress.
func (w *worker) decide(r waking.Request, webhook *system.Defined[record], b *wire.Batch) (*waking.Facts, error) {
	_, isQueued, err := w.env.State.Get(w.at.Shard(), wire.ClassWake, r.Key(), nil)
	if err != nil || !isQueued { // a call has ended since the request was read
		return nil, err
	}
	now := time.Now()
	subject, subjectErr := w.o.Fleet(r.Tenant).WakeSubject(r.Operation, now)
	device, deviceErr := r.ReadDevice(w.env.State, w.at.Shard())
	count, countErr := readCount(w.o.Group, access.Named(r.Tenant))
	if err := errors.Join(subjectErr, deviceErr, countErr); err != nil {
		return nil, err
	}
	facts := &waking.Facts{
		Subject: subject, Now: now.UTC().Truncate(time.Millisecond), Today: w.today(),
		Off: webhook.Record.whyOff(), Limits: webhook.Record.Limits, Revision: webhook.Revision, Device: device, Tenant: count.Count,
	}
	action, status := waking.Decide(facts)
	switch action {
	case waking.Drop:
		r.Drop(b)
	case waking.Settle:
		r.Settle(b, status)
	case waking.Call:
		return facts, nil
	}
	return nil, nil
}

// commit writes a batch unless ctx has ended, which means that another leader may have acted on the same requests. It waits
// for the outcome in any case, so that the caller's next read sees the batch.
func (w *worker) commit(ctx context.Context, b *wire.Batch) error {
	if b.Len() == 0 {
		return nil
	}
	return w.at.Write(context.WithoutCancel(ctx), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Append(b)
		return ctx.Err()
	})
}
