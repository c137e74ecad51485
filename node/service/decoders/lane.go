package decoders

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// A lane identifies a goroutine that runs a script or built-in decoder on the payloads of one queue in one
// shard. The goroutine decodes one payload at a time, which preserves the order of each device's payloads and
// lets the worker pool share its time among the queues.
type lane struct {
	decoding.Queue
	shard ids.Shard
	again bool // the lane re-decodes stored payloads instead of decoding new ones
}

// lanes tracks the decoding goroutines (lanes) that are currently running.
type lanes struct {
	mu      sync.Mutex
	running map[lane]func() // the work that each lane runs next; nil makes the lane exit
}

// startLane runs the function work on the decoding goroutine that l identifies. If that goroutine is idle,
// the function starts immediately. Otherwise it runs once, after the goroutine's current work has finished.
func (s *Service) startLane(ctx context.Context, l lane, work func() error) {
	run := func() {
		if err := work(); err != nil && ctx.Err() == nil && !errors.Is(err, endpoint.ErrElsewhere) {
			s.o.Logger.Warn("cannot decode queued payloads now; they stay in the decoder's queue", "decoder", l.Decoder, "tenant", l.Tenant, "shard", int(l.shard), "error", err)
			timing.Sleep(ctx, time.Second)
		}
	}
	s.lanes.mu.Lock()
	defer s.lanes.mu.Unlock()
	_, isRunning := s.lanes.running[l]
	s.lanes.running[l] = run
	if !isRunning {
		s.calls.Go(func() {
			for run := s.lanes.next(l); run != nil; run = s.lanes.next(l) {
				run()
			}
		})
	}
}

// next removes and returns the function that the decoding goroutine l should run next. If no work is pending,
// it marks the goroutine as stopped and returns nil.
func (all *lanes) next(l lane) (run func()) {
	all.mu.Lock()
	defer all.mu.Unlock()
	run = all.running[l]
	all.running[l] = nil
	if run == nil {
		delete(all.running, l)
	}
	return run
}

func (all *lanes) isRunning(l lane) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	_, found := all.running[l]
	return found
}

// pageRecords and pageBytes limit the number and the total size of the records that eachRecord reads in
// one scan.
const pageRecords, pageBytes = 64, 32 << 10

// eachRecord calls visit for each record whose key has the given prefix, starting at the key from.
// Records are read in pages and no scan is open during a call, so visit may take a long time. visit can
// return a key to skip ahead to, or nil to continue with the next record.
func (s *Service) eachRecord(ctx context.Context, shard ids.Shard, class wire.Class, prefix, from []byte, visit func(key, record []byte) ([]byte, error)) error {
	for end := wire.PrefixEnd(prefix); len(end) == 0 || bytes.Compare(from, end) < 0; {
		var page [][2][]byte
		size := 0
		hasMore := false
		err := s.o.Env.State.Scan(shard, class, from, end, false, func(key, record []byte) bool {
			page = append(page, [2][]byte{bytes.Clone(key), bytes.Clone(record)})
			size += len(record)
			hasMore = len(page) == pageRecords || size >= pageBytes
			return !hasMore
		})
		for _, r := range page {
			err = cmp.Or(err, ctx.Err())
			if err == nil && bytes.Compare(r[0], from) >= 0 {
				from, err = visit(r[0], r[1])
				if from == nil {
					from = append(r[0], 0)
				}
			}
		}
		if err != nil || !hasMore {
			return err
		}
	}
	return nil
}

var errNotInside = errors.New("the decoder was removed or changed to an HTTP service")

// loadInside returns this node's latest version of the named script or built-in decoder. It returns
// errNotInside if the decoder does not exist or is an HTTP service.
func (s *Service) loadInside(name string) (*target, error) {
	to, found, err := s.loadTarget(s.tenant, name)
	if err == nil && (!found || to.inside == nil) {
		err = errNotInside
	}
	return to, err
}

// drain decodes all payloads that are waiting in the queue of a script or built-in decoder. If a
// device's results cannot be stored, drain skips that device's remaining payloads, continues with the
// other devices, and returns the error at the end.
func (s *Service) drain(ctx context.Context, at owner.Here, q decoding.Queue) (failed error) {
	stuck := map[ids.Object]bool{}
	waiting := q.Part(false)
	err := s.eachRecord(ctx, at.Shard(), wire.ClassDecoding, waiting, waiting, func(key, record []byte) ([]byte, error) {
		p, badKey := decoding.ParsePlace(key)
		j, badRecord := decoding.ParseJob(record)
		to, err := s.loadInside(q.Decoder)
		err = cmp.Or(badKey, badRecord, err)
		if err != nil || stuck[j.Device] {
			return nil, err
		}
		o, err := s.decodeInside(ctx, to.inside, decoder.Payload{ID: p.ID, Decoder: q.Decoder, Path: j.Path, At: j.At, Old: j.Old}, j.Value, q.Decoder)
		if err != nil {
			return nil, err
		}
		if err := s.storeOutcome(ctx, at, to, p, &j, &o); err != nil {
			stuck[j.Device] = true
			failed = err
		}
		return nil, nil
	})
	return cmp.Or(err, failed)
}

// storeOutcome passes the result of decoding a payload to the device's endpoint (the actor that holds the
// device's state), and waits until the result is stored. It also adds the call to the decoder's list of
// recent calls.
func (s *Service) storeOutcome(ctx context.Context, at owner.Here, to *target, p decoding.Place, j *decoding.Job, o *outcome) error {
	call := newCall(&p, j, &callResult{took: o.Took, body: o.JSON, failure: o.Failure})
	if len(o.warnings) > 0 {
		call.Warnings = new(o.warnings)
	}
	s.callTracker.countInside(p.Queue, call)
	isScript := to.inside.program != nil
	isWithoutNews := !isScript && o.result != nil && len(o.result.Fields) == 0
	return deliver(ctx, at, j.Device, func(reply func(error)) endpoint.Event {
		ev := &endpoint.DecodedInside{At: p, Result: o.result, Failure: o.Failure, Keep: to.inside.KeepDays > 0 && !isWithoutNews, Reply: reply}
		if isScript { // only for scripts, because each meter payload has different fields
			ev.ScriptChanged = access.AuditID(to.revision).Time()
			ev.Warn = func(warning string) { s.callTracker.addWarning(p.Queue, call.ID, warning) }
		}
		return ev
	})
}
