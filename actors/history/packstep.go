package history

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// PackDelay is how long a time bucket stays open for late measurements after its end.
const PackDelay = 48 * time.Hour

// One step of packing reads about maxStepRows rows, or rows with maxStepBytes bytes.
const maxStepRows, maxStepBytes = 48 * series.MaxChunk, 1 << 20

// IsPackingDue reports whether a shard has time buckets before firstOpen that are not yet closed or not yet packed.
func IsPackingDue(state State, shard ids.Shard, firstOpen series.Bucket) (bool, error) {
	p := Packer{State: state, Shard: shard}
	if err := p.Load(); err != nil || p.closed < firstOpen {
		return err == nil, err
	}
	_, _, first, err := p.next()
	return first != nil, err
}

// PackStep is a step of packing whose work is done outside the goroutine that owns the shard. The caller runs
// [Packer.Begin] and commits its batch, then [PackStep.Prepare], and then [Packer.Finish] and commits its batch.
// It calls [PackStep.Release] in any case.
//
// In the meantime, recorders only add single-measurement chunks to the data that is being packed, and
// [Recorder.Remove] fails.
type PackStep struct {
	packer     Packer // a private copy
	batch      wire.Batch
	err        error
	isReleased atomic.Bool
}

// Begin closes the time buckets before firstOpen, and begins a step. It always writes to batch, so the commit of batch
// shows that all earlier writes to the shard are committed too.
func (p *Packer) Begin(firstOpen series.Bucket, batch *wire.Batch) *PackStep {
	p.closed = max(p.closed, firstOpen)
	p.save(batch)
	p.step = &PackStep{packer: Packer{State: p.State, Shard: p.Shard, closed: p.closed, at: slices.Clone(p.at)}}
	return p.step
}

// Prepare reads rows and encodes about budget bytes of chunks. It may be called on any goroutine.
func (s *PackStep) Prepare(budget int) { _, s.err = s.packer.Step(budget, &s.batch) }

// Rows returns the number of rows that Prepare has packed.
func (s *PackStep) Rows() int { return s.packer.rows }

// Release ends the step, whether or not it has been committed. It may be called on any goroutine.
func (s *PackStep) Release() { s.isReleased.Store(true) }

// Finish adds the writes of a prepared step to batch. [Packer.Ended] must be called with the outcome of the commit.
func (p *Packer) Finish(s *PackStep, batch *wire.Batch) error {
	if p.step != s {
		return errors.New("history: the shard has had another leader during a step of packing")
	}
	if s.err == nil {
		p.at = s.packer.at
		batch.Append(&s.batch)
	}
	return s.err
}

// isStepping reports whether a step has begun whose writes may still be committed.
func (p *Packer) isStepping() bool { return p.flying || p.step != nil && !p.step.isReleased.Load() }

// packInto merges the rows into the chunks of a device in a closed time bucket, and empties the buffer.
func (b *rowBuffer) packInto(place Place, batch *wire.Batch) error {
	points := b.points
	b.points = b.points[:0]
	b.values = b.values[:0]
	return (&merger{recorder: &Recorder{place: place, packer: &Packer{}}, batch: batch, isThorough: true}).insert(points)
}
