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

// maxStepRows and maxStepBytes are the approximate limits on the number and the total size of the measurements that one
// step of compaction reads.
const maxStepRows, maxStepBytes = 48 * series.MaxChunk, 1 << 20

// IsPackingDue reports whether measurement compaction has work to do in the shard. firstOpen is the oldest time bucket
// that should stay uncompacted.
func IsPackingDue(state wire.Reader, shard ids.Shard, firstOpen series.Bucket) (bool, error) {
	// There is work if a bucket before firstOpen is not closed yet, or if a closed bucket still has uncompacted
	// measurements.
	p := Packer{State: state, Shard: shard}
	if err := p.Load(); err != nil || p.closed < firstOpen {
		return err == nil, err
	}
	_, _, first, err := p.next()
	return first != nil, err
}

// PackStep is one step of measurement compaction whose expensive part runs outside the goroutine that owns the shard.
// The caller first calls [Packer.Begin] and commits its batch. It then calls [PackStep.Prepare] on any goroutine, and
// finally calls [Packer.Finish] and commits that batch. It must call [PackStep.Release] even after a failure.
//
// While the step runs, the data that it reads is not rewritten: recorders only add single-measurement chunks to it, and
// [Recorder.Remove] fails with ErrPacking.
type PackStep struct {
	packer     Packer // a private copy
	batch      wire.Batch
	err        error
	isReleased atomic.Bool
}

// Begin starts a compaction step for the measurements in time buckets before firstOpen. The caller must commit the
// batch before calling [PackStep.Prepare].
func (p *Packer) Begin(firstOpen series.Bucket, batch *wire.Batch) *PackStep {
	p.closed = max(p.closed, firstOpen)
	// Always write to the batch, so that its commit makes all earlier writes to the shard visible to the step.
	p.save(batch)
	p.step = &PackStep{packer: Packer{State: p.State, Shard: p.Shard, closed: p.closed, at: slices.Clone(p.at)}}
	return p.step
}

// Prepare reads uncompacted measurements and encodes them into about budget bytes of chunks. It may be called on any
// goroutine. The resulting writes, or an error, are kept for [Packer.Finish].
func (s *PackStep) Prepare(budget int) { _, s.err = s.packer.Step(budget, &s.batch) }

// Rows returns the number of measurements that Prepare has compacted.
func (s *PackStep) Rows() int { return s.packer.rows }

// Release marks the compaction step as over, so that measurements can be removed again. It must be called whether or
// not the step was committed, and may be called on any goroutine.
func (s *PackStep) Release() { s.isReleased.Store(true) }

// Finish adds the writes that [PackStep.Prepare] has computed to batch. It returns an error if Prepare has failed, or
// if the shard's leader has changed since the step began. The caller must pass the outcome of committing batch to
// [Packer.Ended].
func (p *Packer) Finish(s *PackStep, batch *wire.Batch) error {
	if p.step != s {
		return errors.New("the shard has had another leader during a step of packing")
	}
	if s.err == nil {
		p.at = s.packer.at
		batch.Append(&s.batch)
	}
	return s.err
}

// isStepping reports whether a step of compaction is in progress, so that its writes may still be committed.
func (p *Packer) isStepping() bool { return p.flying || p.step != nil && !p.step.isReleased.Load() }

// packInto writes the buffered measurements to batch as compacted chunks, merging them with the device's existing
// chunks, and empties the buffer. All measurements must lie in one closed time bucket.
func (b *rowBuffer) packInto(place Place, batch *wire.Batch) error {
	points := b.points
	b.points = b.points[:0]
	b.values = b.values[:0]
	return (&merger{recorder: &Recorder{place: place, packer: &Packer{}}, batch: batch, isThorough: true}).insert(points)
}
