package archive

import (
	"context"
	"sync"
)

// These are the numbers of concurrent requests for whole packs, and for small objects or ranges.
const (
	largeRequests = 4
	smallRequests = 16
)

// workers runs a limited number of tasks at once. The first failure cancels the others.
type workers struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	slots   chan struct{}
	running sync.WaitGroup
}

func newWorkers(ctx context.Context, limit int) *workers {
	w := &workers{slots: make(chan struct{}, limit)}
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	return w
}

// start waits for a free slot and starts a task. If an earlier task has failed, it returns that error instead.
func (w *workers) start(task func(context.Context) error) error {
	w.slots <- struct{}{}
	if w.ctx.Err() != nil {
		<-w.slots
		return context.Cause(w.ctx)
	}
	w.running.Go(func() {
		if err := task(w.ctx); err != nil {
			w.cancel(err)
		}
		<-w.slots
	})
	return nil
}

// wait waits for all tasks, and returns the first error.
func (w *workers) wait() error {
	w.running.Wait()
	defer w.cancel(nil)
	return context.Cause(w.ctx)
}
