package remote

import (
	"iter"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/core/listing"
)

// A list runs the code for each of its items as a coroutine, called a task. A task is suspended when it needs a record
// from another node, or a read barrier. Once all tasks are suspended, their reads are sent together (see reads.go).

const (
	// maxTasks is the number of items that a list loads at a time.
	maxTasks = 1024
	// maxLoadedBytes limits the records that a list has read ahead. Above it, only the first task continues.
	maxLoadedBytes = 8 << 20
)

var _ listing.Batcher = State{}

// task is a listing.Task that has been started.
type task struct {
	listing.Task
	worker *worker   // nil after Load has returned
	err    error     // the result of Load
	read   *taskRead // what the task is waiting for
	bytes  int       // the size of the records that the task has read
}

// worker is a coroutine that runs one task after another, so that they reuse its stack.
type worker struct {
	resume  func() (struct{}, bool)
	suspend func(struct{}) (resumed bool)
	stop    func()
}

// scheduler runs the tasks of one list.
type scheduler struct {
	State
	queue []*task // in the order of the list
	idle  []*worker
	bytes int // the sum for the queue
}

// RunTasks implements listing.Batcher.
func (s State) RunTasks(expected int, next func() (listing.Task, bool)) error {
	if s.request == nil || s.request.running != nil { // the reads of a nested list join those of the outer list
		return runInTurn(next)
	}
	c := scheduler{State: s}
	defer c.stop()
	for size, hasMore := min(max(expected, 1), maxTasks), true; hasMore; size = min(4*size, maxTasks) {
		hasMore = c.start(size, next)
		for len(c.queue) > 0 {
			first := c.queue[0]
			for first.worker != nil {
				c.advance()
			}
			if first.err != nil {
				return first.err
			}
			c.queue[0] = nil
			c.queue = c.queue[1:]
			c.bytes -= first.bytes
			if more, err := first.Use(); err != nil || !more {
				return err
			}
		}
	}
	return nil
}

func runInTurn(next func() (listing.Task, bool)) error {
	for t, ok := next(); ok; t, ok = next() {
		if err := t.Load(); err != nil {
			return err
		}
		if more, err := t.Use(); err != nil || !more {
			return err
		}
	}
	return nil
}

// start starts up to n tasks, and reports whether more may follow.
func (c *scheduler) start(n int, next func() (listing.Task, bool)) bool {
	for len(c.queue) < n && c.bytes < maxLoadedBytes {
		work, ok := next()
		if !ok {
			return false
		}
		t := &task{Task: work, worker: c.takeWorker()}
		c.queue = append(c.queue, t)
		c.resume(t)
		if t.err != nil {
			return false
		}
	}
	return true
}

func (c *scheduler) takeWorker() (w *worker) {
	if last := len(c.idle) - 1; last >= 0 {
		w = c.idle[last]
		c.idle = c.idle[:last]
		return w
	}
	w = &worker{}
	w.resume, w.stop = iter.Pull(func(suspend func(struct{}) bool) {
		w.suspend = suspend
		for resumed := true; resumed; resumed = suspend(struct{}{}) {
			t := c.request.running
			t.err = t.Load()
			t.worker = nil
			c.idle = append(c.idle, w)
		}
	})
	return w
}

// resume runs a task until it ends or waits for its next read.
func (c *scheduler) resume(t *task) {
	before := t.bytes
	c.request.running = t
	t.read = nil
	t.worker.resume()
	c.request.running = nil
	c.bytes += t.bytes - before
}

// advance sends the waiting reads if the first task needs that, and resumes the tasks that can continue.
//
// A task whose read has failed repeats it alone, which includes waiting for a new leader. It does so only once it is
// the first task, so that a shard without a leader costs the list one timeout, and not one for each item.
func (c *scheduler) advance() {
	tasks := c.queue
	if c.bytes >= maxLoadedBytes {
		tasks = tasks[:1]
	}
	if tasks[0].read.status == readWaiting {
		var reads []*taskRead
		for _, t := range tasks {
			if t.read != nil && t.read.status == readWaiting {
				reads = append(reads, t.read)
			}
		}
		c.sendReads(reads)
	}
	for i, t := range tasks {
		switch {
		case t.read == nil || t.read.status == readWaiting:
		case i == 0, t.read.status == readDone && c.bytes < maxLoadedBytes:
			c.resume(t)
			if t.err != nil {
				c.abandon(i + 1)
				return
			}
		}
	}
}

// abandon ends the tasks from a position of the queue on. Their reads fail with listing.ErrAbandoned. The scheduler
// must not start further tasks afterwards.
func (c *scheduler) abandon(from int) {
	for _, t := range c.queue[from:] {
		if t.worker != nil {
			c.request.running = t
			t.worker.stop()
		}
	}
	c.request.running = nil
	c.queue = slices.Delete(c.queue, from, len(c.queue))
}

func (c *scheduler) stop() {
	c.abandon(0)
	for _, w := range c.idle {
		w.stop()
	}
}

// runningTask returns the task that is reading from s, or nil outside of a list.
func (s State) runningTask() *task {
	if s.request == nil {
		return nil
	}
	return s.request.running
}

// readWithOthers suspends the running task until its get or scan request has been sent with those of other tasks, and
// returns the response. If the response is nil, the caller must carry out the read itself.
func (s State) readWithOthers(shard ids.Shard, kind byte, encode func(behind bool) []byte) ([]byte, error) {
	t := s.runningTask()
	if t == nil || s.behind(shard, here) && s.r.Leads(shard) == nil {
		return nil, nil
	}
	r := &taskRead{shard: shard, kind: kind, encode: encode}
	t.read = r
	if !t.worker.suspend(struct{}{}) {
		return nil, listing.ErrAbandoned
	}
	return r.answer, nil
}

// countLoaded adds to the bytes that the running task has read.
func (s State) countLoaded(bytes int) {
	if t := s.runningTask(); t != nil {
		t.bytes += bytes
	}
}
