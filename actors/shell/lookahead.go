package shell

import (
	"context"

	"dormouse/actors/contactcache"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
)

// A new shard leader fills its caches in steps (see warmup.go). While the disk is slow, a separate goroutine prefetches
// the records of each step, so that the event loop does not block when it runs the step. All shards prefetch
// concurrently, and the store combines each shard's sequential reads into large ones.

// lookahead says whether the records for a shard's next cache warm-up step have been prefetched from disk.
type lookahead byte

const (
	notRead lookahead = iota
	beingRead
	wasRead
)

// stepRecords describes a range of stored records to prefetch from disk while a shard's caches are being filled.
type stepRecords struct {
	// class is the type of the records. Records of the type second are read in the same key range, unless it is 0.
	class, second wire.Class
	from          []byte
	count         int
}

func (s *shard) nextStepRecords() stepRecords {
	w := &s.warmUp
	contact, template := s.contacts.NextAhead()
	switch {
	case s.needsSigns():
		return stepRecords{w.missedSigns[w.scannedSigns], 0, w.nextSign, signsAhead}
	case s.needsTemplates():
		return stepRecords{wire.ClassRegistration, wire.ClassValue, template, endpoint.MaxScannedDevices}
	}
	return stepRecords{wire.ClassContact, wire.ClassSecret, contact, contactcache.RecordsAhead}
}

// startLookaheads prefetches the next batch of records for each shard whose caches are still being filled. The reads
// run in background goroutines, so that the event loop does not block. It does nothing unless the disk is slow.
func (l *loop) startLookaheads() {
	if !l.options.ReadsAreSlow() {
		return
	}
	for _, s := range l.led {
		if s.warmUp.lookahead != notRead || !s.needsSigns() && !s.needsDevices() {
			continue
		}
		s.warmUp.lookahead = beingRead
		r := s.nextStepRecords()
		go func() {
			stage.Enter("read-ahead (parallel)")
			end := skim(l.options.Env.State, s.ID, r.class, r.from, nil, r.count)
			if r.second != 0 {
				skim(l.options.Env.State, s.ID, r.second, r.from, end, maxRecordsAhead)
			}
			l.inbox.post(func() {
				s.warmUp.lookahead = wasRead
				l.warming = true
			})
		}()
	}
}

// Prepare prefetches a shard's routing entries and device records from disk. It is called before this node becomes the
// shard's leader, so that the first messages need not wait for the disk. It skips most records if reads turn out to be
// fast or ctx is done.
func (s *Shell) Prepare(ctx context.Context, id ids.Shard) {
	for _, class := range []wire.Class{
		wire.ClassCID, wire.ClassSecure, wire.ClassAddress, wire.ClassContact, wire.ClassSecret, wire.ClassRegistration, wire.ClassValue,
	} {
		// The first batch of each class is always read. Reading fills the store's and the operating system's caches.
		next := skim(s.options.Env.State, id, class, nil, nil, signsAhead)
		for next != nil && ctx.Err() == nil && s.options.ReadsAreSlow() {
			next = skim(s.options.Env.State, id, class, next, nil, signsAhead)
		}
	}
}
