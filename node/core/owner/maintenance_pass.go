package owner

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"dormouse/internal/util/timing"
)

// Task describes one kind of maintenance.
type Task struct {
	// Name identifies the task in metrics, in the log and in its stored position, so it must never change.
	Name string
	// Every is the time between two passes over a shard. The shards' passes are spread over this time.
	Every time.Duration
	// Delay is the time from the start of a shard's leadership to the first pass.
	Delay time.Duration
}

// UntilNextPass returns the time until the task is next due in one of count shards, given the time since the
// task was created. Each shard has its own offset within Every, so the shards do not become due together.
func (t Task) UntilNextPass(age time.Duration, shard, count int) time.Duration {
	offset := t.Every / time.Duration(count) * time.Duration(shard)
	return t.Every - (age+offset)%t.Every
}

// saveEvery is the least time between two writes of a pass's position. A shorter pass writes nothing.
const saveEvery = 5 * time.Second

// Pass is one run of a task over one shard. It is used by one goroutine at a time.
type Pass struct {
	Pacer *Pacer
	Class WorkClass
	// From is the stored position of an interrupted pass, or nil.
	From []byte
	// Save commits a position. With nil, it deletes the stored position.
	Save func(ctx context.Context, position []byte) error
	// Lag returns how far the task is behind its schedule.
	Lag func() time.Duration

	stepBegan, savedAt time.Time
	isStored           bool // the shard has a stored position
}

type passKey struct{}

// Run calls work with a context that carries the pass. The stored position survives only an interruption by ctx.
// After an error, the next pass starts from the beginning, so that one unreadable record cannot keep the task
// away from the records before it.
func (p *Pass) Run(ctx context.Context, work func(context.Context) error) error {
	p.stepBegan = time.Now()
	p.savedAt = time.Now()
	if p.Class == ExportWork { // an export of many devices consists of many passes, each of which is shorter than a step
		p.stepBegan = p.stepBegan.Add(-time.Duration(p.Pacer.unpaidExports.Swap(0)))
		defer func() { p.Pacer.unpaidExports.Add(int64(time.Since(p.stepBegan))) }()
	}
	p.isStored = p.From != nil
	ctx = context.WithValue(ctx, passKey{}, p)
	err := work(ctx)
	if p.isStored && ctx.Err() == nil {
		saveErr := p.Save(ctx, nil)
		err = cmp.Or(err, saveErr)
	}
	pauseErr := Pause(ctx)
	return cmp.Or(err, pauseErr)
}

// Run calls work as a pass that has no schedule and stores no position.
func (p *Pacer) Run(ctx context.Context, class WorkClass, work func(context.Context) error) error {
	pass := Pass{
		Pacer: p, Class: class, Lag: func() time.Duration { return 0 },
		Save: func(context.Context, []byte) error { return nil },
	}
	return pass.Run(ctx, work)
}

// Position returns the position at which an earlier pass was interrupted, or nil if the pass in ctx starts from
// the beginning.
func Position(ctx context.Context) []byte {
	if p, ok := ctx.Value(passKey{}).(*Pass); ok {
		return bytes.Clone(p.From)
	}
	return nil
}

// Pause ends a step of the pass in ctx, and waits until the next step may begin. It returns ctx.Err(). The caller
// must hold no lock, and must not be inside a scan of the store.
func Pause(ctx context.Context) error {
	if p, ok := ctx.Value(passKey{}).(*Pass); ok && time.Since(p.stepBegan) >= minStep {
		now := time.Now()
		timing.Sleep(ctx, p.Pacer.charge(p.Class, now, now.Sub(p.stepBegan), p.Lag()))
		p.Pacer.yieldProcessor() // also without a rest, a device need not wait for the end of the time slice
		p.stepBegan = time.Now()
	}
	return ctx.Err()
}

// Checkpoint is like [Pause], and also notes that all work before the position is committed. The position is
// stored only every few seconds, so a resumed pass may repeat some steps.
func Checkpoint(ctx context.Context, position []byte) error {
	if p, ok := ctx.Value(passKey{}).(*Pass); ok && len(position) > 0 && time.Since(p.savedAt) >= saveEvery {
		p.savedAt = time.Now()
		p.isStored = true
		_ = p.Save(ctx, bytes.Clone(position)) // a full disk rejects this write, and needs the pass's deletions all the more
	}
	return Pause(ctx)
}
