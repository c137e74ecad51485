package shell

import (
	"context"

	"dormouse/actors/contactcache"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
)

// While reads are slow, another goroutine reads the records of each step of the warm-up before the loop runs that step.
// All shards do so at the same time, and the store turns their sequential reads into large ones.

// lookahead is the state of the read before a shard's next step.
type lookahead byte

const (
	notRead lookahead = iota
	beingRead
	wasRead
)

// stepRecords describes what a step of the warm-up reads: some records of one class, and the records of a second class
// that have the same keys.
type stepRecords struct {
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

// startLookaheads begins to read for each shard that has a step to make.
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

// Prepare brings the records that devices' messages need into the caches of the store and of the operating system, for
// a shard that this node is about to lead. It returns early if reads turn out to be fast, or when ctx ends.
func (s *Shell) Prepare(ctx context.Context, id ids.Shard) {
	for _, class := range []wire.Class{
		wire.ClassCID, wire.ClassSecure, wire.ClassAddress, wire.ClassContact, wire.ClassSecret, wire.ClassRegistration, wire.ClassValue,
	} {
		next := skim(s.options.Env.State, id, class, nil, nil, signsAhead)
		for next != nil && ctx.Err() == nil && s.options.ReadsAreSlow() {
			next = skim(s.options.Env.State, id, class, next, nil, signsAhead)
		}
	}
}
