package shards

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// fetches are the states that are being read by others.
type fetches struct {
	mu   sync.Mutex // guards the map; a session's own lock what it has
	open map[uint64]*session
	last uint64
}

// maxFetches bounds the moments that are held; more wait.
const maxFetches = 8

// session is one state on its way to a member.
type session struct {
	mu     sync.Mutex
	shard  ids.Shard
	from   ids.Node
	moment Moment
	over   bool // and the moment closed
	as     mark
	conf   pb.ConfState
	on     place // where the next part of version 1 begins
	used   int64 // ticks of the engine; guarded by fetches.mu
}

// fetchIdle is how many ticks a session waits for its reader: meanwhile the storage
// keeps what is overwritten.
const fetchIdle = 300

var errSession = errors.New("shards: no such transfer of a state, or it waited too long")

// Serve answers another node's Options.Fetch. It waits for nothing but the
// storage, and the engine's goroutine.
func (e *Engine) Serve(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
	type answer struct {
		read func() ([]byte, error)
		err  error
	}
	ready := make(chan answer, 1)
	e.ServeLater(from, request, func(read func() ([]byte, error), err error) { ready <- answer{read, err} })
	select {
	case a := <-ready:
		if a.err != nil {
			return nil, a.err
		}
		return a.read()
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-e.ended:
		return nil, ErrClosed
	case <-e.fatal:
		return nil, ErrClosed
	}
}

// ServeLater is Serve for who has time in his own hands (see Turn): it waits for
// nothing. ready is called with what reads the answer: by the engine's goroutine
// for the first part of a state, else at once, and not at all when the engine
// ends before. read is called once, beside the engine, for it takes its time.
func (e *Engine) ServeLater(from ids.Node, request []byte, ready func(read func() ([]byte, error), err error)) {
	q, err := parseQuestion(request)
	if err != nil {
		ready(nil, err)
		return
	}
	if q.session != 0 {
		s, err := e.fetches.find(q.session, q.shard, from, e.ticks.Load())
		ready(func() ([]byte, error) { return e.answerFrom(s, &q) }, err)
		return
	}
	if !e.inbox.call(func() {
		id, s, err := e.openSession(q.shard, from)
		q.session = id
		ready(func() ([]byte, error) { return e.answerFrom(s, &q) }, err)
	}) {
		ready(nil, ErrClosed)
	}
}

// answerFrom reads a part of a session's state.
func (e *Engine) answerFrom(s *session, q *question) (answer []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil, errSession
	}
	end := q.asks == askEnd
	if q.version == wholeVersion {
		answer, end, err = s.next(q.session, e.o.PartBytes)
	} else {
		answer, err = s.answer(q, e.o.PartBytes)
	}
	if err != nil || end {
		e.fetches.close(q.session)
	}
	if err != nil {
		return nil, fmt.Errorf("shards: read the state of shard %d for node %v: %w", s.shard, s.from, err)
	}
	e.inbox.call(func() { // its leader waits as long as it comes
		if g := e.groups[s.shard]; g != nil {
			g.heardOf(s.from)
		}
	})
	return answer, nil
}

// head begins an answer.
func (s *session) head(version byte, id uint64, more ...byte) []byte {
	answer := append(binary.BigEndian.AppendUint64([]byte{version}, id), more...)
	answer = binary.AppendUvarint(binary.AppendUvarint(answer, s.as.index), s.as.term)
	return appendText(answer, appendConf(nil, s.conf))
}

// next is the next part of the whole state, for version 1.
func (s *session) next(id uint64, most int) (answer []byte, end bool, err error) {
	var all []span
	for _, class := range wire.StateClasses {
		if class == s.on.class {
			all = nil // those before are sent
		}
		all = append(all, span{class: class})
	}
	all[0].from = s.on.key
	b := new(wire.Batch)
	left, err := collect(s.moment, s.shard, all, b, most)
	if err != nil {
		return nil, true, err
	}
	more := byte(0)
	if len(left) > 0 {
		s.on, more = place{left[0].class, left[0].from}, 1
	}
	return append(s.head(wholeVersion, id, more), b.Bytes()...), more == 0, nil
}

// Of a part of so many bytes a member that compares is told of readParts times as
// much, for little of it travels.
const readParts = 16

// answer answers a question of version 2.
func (s *session) answer(q *question, most int) ([]byte, error) {
	answer := s.head(rangeVersion, q.session)
	switch {
	case q.asks == askRecords:
		b := new(wire.Batch)
		left, err := collect(s.moment, s.shard, q.spans, b, most)
		return appendRecords(answer, left, b), err
	case q.asks == askRanges && q.grain == 0:
		var all []digested
		for _, class := range wire.StateClasses {
			all = append(all, digested{span: span{class: class}})
		}
		return appendRanges(answer, all, place{}), nil
	case q.asks == askRanges:
		list, next, err := divide(s.moment, s.shard, q.from, q.grain, readParts*most)
		return appendRanges(answer, list, next), err
	}
	return answer, nil
}

// openSession takes a moment of the storage between two turns, so that it is
// known which entry it has. The engine's goroutine calls it.
func (e *Engine) openSession(shard ids.Shard, from ids.Node) (id uint64, s *session, err error) {
	g := e.groups[shard]
	if g == nil || g.away || g.log.applied.index == 0 {
		return 0, nil, ErrNoReplica
	}
	if err := e.catchUp(g); err != nil {
		panic(err) // run ends the engine by it
	}
	m, err := e.o.Storage.Moment()
	if err != nil {
		return 0, nil, err
	}
	s = &session{shard: shard, from: from, moment: m, as: g.log.applied, conf: g.log.conf, used: e.ticks.Load()}
	if id, err = e.fetches.add(s); err == nil {
		g.holdFor(from)
	}
	return id, s, err
}

func (f *fetches) add(s *session) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.open == nil {
		f.open = map[uint64]*session{}
	}
	f.drop(func(old *session) bool { return old.shard == s.shard && old.from == s.from }) // it has begun anew
	if len(f.open) >= maxFetches {
		_ = s.moment.Close()
		return 0, ErrBusy
	}
	f.last++
	f.open[f.last] = s
	return f.last, nil
}

// drop ends sessions, but those that are being read from. The caller has the lock.
func (f *fetches) drop(which func(*session) bool) {
	for id, s := range f.open {
		if which(s) && s.mu.TryLock() {
			s.end()
			s.mu.Unlock()
			delete(f.open, id)
		}
	}
}

// end lets go of the moment. The caller has the session's lock.
func (s *session) end() {
	s.over = true
	_ = s.moment.Close() // only read
}

// expire ends those whose reader does not come any more.
func (f *fetches) expire(now int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.drop(func(s *session) bool { return now-s.used > fetchIdle })
}

func (f *fetches) find(id uint64, shard ids.Shard, from ids.Node, now int64) (*session, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.open[id]
	if s == nil || s.shard != shard || s.from != from {
		return nil, errSession
	}
	s.used = now
	return s, nil
}

func (f *fetches) close(id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := f.open[id]; s != nil { // its caller has the session's lock
		s.end()
		delete(f.open, id)
	}
}

func (f *fetches) closeAll() {
	f.mu.Lock()
	open := f.open
	f.open = nil
	f.mu.Unlock() // who reads has a session's lock, and wants this one
	for _, s := range open {
		s.mu.Lock()
		s.end()
		s.mu.Unlock()
	}
}
