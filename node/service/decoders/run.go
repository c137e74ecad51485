package decoders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Run passes queued device values to their decoders, for all shards that this node leads. When ctx is
// cancelled, it waits for the running decoder calls to stop, and returns. A value whose call was interrupted
// stays queued, and the shard's next leader sends it again.
func (s *Service) Run(ctx context.Context) {
	defer s.workers.Close()
	defer s.calls.Wait()
	s.calls.Go(func() { s.redecoder.Run(ctx) })
	s.calls.Go(func() { s.expiry.Run(ctx) })
	s.runner.Run(ctx)
}

// sendDueInShard starts the decoder calls that are due in a shard, and returns the time at which the
// shard should be checked again.
func (s *Service) sendDueInShard(ctx context.Context, at owner.Here) (next time.Time, err error) {
	now := time.Now()
	next = now.Add(scanEvery)
	err = s.eachQueue(at.Shard(), func(q decoding.Queue) error {
		due, err := s.sendDue(ctx, at, q, now)
		if err == nil && !due.IsZero() && due.Before(next) {
			next = due
		}
		return err
	})
	return next, err
}

// eachQueue calls visit for each decoder queue that has jobs in a shard. It reads only the first key of
// each queue, and skips the payloads that are waiting for their device's model.
func (s *Service) eachQueue(shard ids.Shard, visit func(decoding.Queue) error) error {
	for from := []byte(nil); ; {
		var first decoding.Place
		var found bool
		var parseErr error
		err := s.o.Env.State.Scan(shard, wire.ClassDecoding, from, nil, false, func(key, _ []byte) bool {
			found = true
			first, parseErr = decoding.ParsePlace(key)
			return false
		})
		err = errors.Join(err, parseErr)
		if err != nil || !found {
			return err
		}
		if !first.IsHeld() {
			if err := visit(first.Queue); err != nil {
				return err
			}
		}
		from = wire.PrefixEnd(first.Prefix())
	}
}

// maxScanValues and maxScanBytes limit the number and the total size of the values that sendDue
// examines in one scan of a queue.
const (
	maxScanValues = 256
	maxScanBytes  = 1 << 20
)

// sendDue starts decoder calls for the due values in a queue, within the limits on concurrent calls. It
// returns the time at which the next value is due or the decoder's circuit breaker pause ends, or the
// zero time if neither is known.
func (s *Service) sendDue(ctx context.Context, at owner.Here, q decoding.Queue, now time.Time) (next time.Time, err error) {
	to, found, err := s.loadTarget(q.Tenant, q.Decoder)
	if err != nil {
		return next, err
	}
	missingSince := s.callTracker.trackMissing(now, q, found)
	if !found {
		return next, s.dropIfAbandoned(ctx, at, q, now.Sub(missingSince))
	}
	if to.inside != nil {
		s.startLane(ctx, lane{Queue: q, shard: at.Shard()}, func() error { return s.In(q.Tenant).drain(ctx, at, q) })
		return next, nil
	}
	if until := s.callTracker.pausedUntil(q); until.After(now) {
		return until, nil
	}
	var parseErr error
	seen := 0
	size := 0
	waitingPrefix := q.Part(false)
	err = s.o.Env.State.Scan(at.Shard(), wire.ClassDecoding, waitingPrefix, wire.PrefixEnd(waitingPrefix), false, func(key, value []byte) bool {
		p, err := decoding.ParsePlace(key)
		if err == nil && isWaiting(now, p.Due) {
			next = p.Due
			return false
		}
		var device ids.Object
		if err == nil {
			device, err = decoding.DeviceOf(value)
		}
		if err != nil {
			parseErr = err
			return false
		}
		switch s.callTracker.acquire(q, p.ID, device) {
		case noSlot:
			return false
		case admitted:
			var job decoding.Job
			job, parseErr = decoding.ParseJob(value)
			if parseErr != nil {
				s.releaseSlot(q, p.ID, nil)
				return false
			}
			job.At = correctedTime(s.o.Env.RecordTime(now), p.Due, job.At)
			s.calls.Go(func() { s.send(ctx, at, to, p, &job) })
		}
		seen++
		size += len(value)
		return seen < maxScanValues && size < maxScanBytes
	})
	return next, errors.Join(err, parseErr)
}

// abandonAfter is how long queued values are kept after their decoder was removed. The delay is needed
// because the decoder may be added again, and because nodes learn of new decoders at different times.
const abandonAfter = 10 * time.Minute

// dropIfAbandoned deletes a queue whose decoder has been missing for at least abandonAfter, and stores
// a note that informs the tenant of the dropped values.
func (s *Service) dropIfAbandoned(ctx context.Context, at owner.Here, q decoding.Queue, missingFor time.Duration) error {
	if missingFor < abandonAfter {
		return nil
	}
	state, err := s.In(q.Tenant).readQueueState(ctx, at, &queueArgs{Decoder: q.Decoder})
	if err != nil {
		return err
	}
	note := dropped.Note{Tenant: q.Tenant, Cause: dropped.DecoderRemoved, Decoder: q.Decoder, Work: dropped.Work{Payloads: state.Waiting, DeadLetters: state.Dead}}
	err = dropValues(ctx, at, note, q.Prefix(), wire.ClassDecoding)
	if err == nil {
		s.callTracker.forgetQueue(q)
		s.o.Logger.Warn("deleted queued values because their decoder was removed", "decoder", q.Decoder, "tenant", q.Tenant, "shard", int(at.Shard()))
	}
	return err
}

// messageID returns the ID that is sent to an HTTP decoder service with a queued value, and that stays the
// same across retries. It combines the value's number in the queue with the device's ID. The number alone may
// not be unique, because two leaders of a shard with different clocks could assign the same number.
func messageID(p *decoding.Place, j *decoding.Job) string {
	return p.ID.String() + "-" + j.Device.String()
}

// send calls a decoder service with one value, passes the outcome to the device's endpoint, and
// releases the call's concurrency slot.
func (s *Service) send(ctx context.Context, at owner.Here, to *target, p decoding.Place, j *decoding.Job) {
	r := to.call(ctx, s.client, messageID(&p, j), &decoder.Request{Device: j.Device, Path: j.Path, Service: to.name, Value: j.Value}, j.At)
	if ctx.Err() != nil { // the node is stopping or has lost the leadership, so the outcome is unknown
		s.releaseSlot(p.Queue, p.ID, nil)
		return
	}
	s.callTracker.countResult(&r)
	call := newCall(&p, j, &r)
	err := deliver(ctx, at, j.Device, func(reply func(error)) endpoint.Event {
		return &endpoint.Decoded{At: p, Answer: r.answer, Failure: r.failure, Reply: reply}
	})
	if err != nil && ctx.Err() == nil {
		s.o.Logger.Warn("cannot store the response of a decoder; the value will be sent to the decoder again", "decoder", to.name, "id", call.ID, "error", err)
	}
	s.releaseSlot(p.Queue, p.ID, &endedCall{call, r.badValue})
}

// newCall returns the entry for the list of recent calls that describes a decoder call that has just
// ended.
func newCall(p *decoding.Place, j *decoding.Job, r *callResult) api.DecoderCall {
	return api.DecoderCall{
		Time: time.Now().Add(-r.took).UTC().Truncate(time.Millisecond), ID: p.ID.String(), Device: j.Device.String(), Path: j.Path.String(),
		Bytes: len(j.Value), Attempt: int(j.Tried) + 1, Status: r.status, Duration: r.took.Milliseconds(), Answer: r.excerpt(), Failure: r.failure,
	}
}

// releaseSlot releases the concurrency slot of a decoder call, and wakes the shards that were waiting
// for a slot. call is nil if the call's outcome is unknown.
func (s *Service) releaseSlot(q decoding.Queue, id ids.Operation, call *endedCall) {
	for _, shard := range s.callTracker.release(time.Now(), q, id, call) {
		s.runner.Wake(shard)
	}
}

// deliveryTimeout is how long the node keeps trying to store a decoder's result while the device's endpoint is
// busy or the disk is full. After that the result is dropped, and the value is sent to the decoder again.
const deliveryTimeout = time.Minute

// deliver posts a decoder's result to the device's endpoint, and waits until the endpoint has stored
// it. While the node is busy or its disk is full, deliver retries every second for up to deliveryTimeout.
func deliver(ctx context.Context, at owner.Here, device ids.Object, answer func(reply func(error)) endpoint.Event) error {
	end := time.Now().Add(deliveryTimeout)
	for {
		err := at.Tell(ctx, device.Endpoint(), answer)
		temporary := errors.Is(err, api.ErrBusy) || errors.Is(err, api.ErrFull) || errors.Is(err, history.ErrPacking)
		if !temporary || errors.Is(err, endpoint.ErrElsewhere) || time.Now().After(end) {
			return err
		}
		if !timing.Sleep(ctx, time.Second) {
			return fmt.Errorf("%w (%w)", err, ctx.Err())
		}
	}
}
