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

// fetches tracks the snapshot transfers that this node is sending to other nodes, by session ID.
type fetches struct {
	mu   sync.Mutex // guards the map; each session has its own lock for its fields
	open map[uint64]*session
	last uint64
}

// maxFetches limits the number of concurrent transfer sessions, each of which holds a storage snapshot
// open. Further requests fail with ErrBusy.
const maxFetches = 8

// session is the sending side of one state transfer. It reads from a snapshot of the storage.
type session struct {
	mu     sync.Mutex
	shard  ids.Shard
	from   ids.Node
	moment Moment
	over   bool // the session has ended and its snapshot is closed
	as     mark
	conf   pb.ConfState
	used   int64 // engine tick of the last request; guarded by fetches.mu

	part           wire.Batch // is reused for each response
	progress       *transferProgress
	sent, compared int64 // bytes
	estimated      bool  // progress.total has been set
}

// fetchIdle is the number of ticks after which a transfer session without requests is closed. An open
// session prevents the storage from discarding overwritten records.
const fetchIdle = 300

var errSession = errors.New("the snapshot transfer is unknown or has timed out")

// Serve returns the response to a request from a node that is copying a shard's snapshot. It is the server side of
// Options.Fetch. It may wait for the storage, the engine's goroutine and the transfer rate limit.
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

// ServeLater handles a snapshot transfer request without blocking, for callers that run the engine's loop themselves.
// The callback receives either an error or a function that builds the response. That function can be slow, and must be
// called exactly once, outside the engine's goroutine.
//
// For a transfer's first request, the callback runs later on the engine's goroutine, or never if the engine stops
// first. Otherwise it runs before ServeLater returns.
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

// answerFrom returns the response to the snapshot transfer request q, waiting as the rate limit requires. It closes the
// session s when the transfer ends or fails.
func (e *Engine) answerFrom(s *session, q *question) (answer []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil, errSession
	}
	if !s.estimated && e.o.StateBytes != nil {
		if total, err := e.o.StateBytes(s.shard); err == nil { // the transfer does not depend on the estimate
			s.progress.total.Store(total)
		}
		s.estimated = true
	}
	if q.asks == askRecords {
		e.takeTurn(func() { answer, err = s.records(q, e.partBytes()) })
	} else {
		answer, err = s.answer(q, e.partBytes(), func(read int) {
			s.compared += int64(read)
			e.pace(&e.local, read/compareFaster, nil)
		})
	}
	e.pace(&e.network, len(answer), nil)
	e.served.Add(int64(len(answer)))
	s.sent += int64(len(answer))
	s.progress.done.Store(max(s.sent, s.compared))
	e.fetches.touch(s, e.ticks.Load())
	if err != nil || q.asks == askEnd {
		e.fetches.close(q.session)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the snapshot of shard %d for node %v: %w", s.shard, s.from, err)
	}
	e.inbox.call(func() { // the leader keeps waiting for the member as long as requests arrive
		if g := e.groups[s.shard]; g != nil {
			g.noteCopyProgress(s.from)
		}
	})
	return answer, nil
}

// head encodes the header of a response: the version, the session ID, and the log position and
// membership of the snapshot.
func (s *session) head(id uint64) []byte {
	answer := binary.BigEndian.AppendUint64([]byte{transferVersion}, id)
	answer = binary.AppendUvarint(binary.AppendUvarint(answer, s.as.index), s.as.term)
	return appendText(answer, appendConf(nil, s.conf))
}

// readParts is the number of snapshot chunks' worth of data that is hashed to answer one request for hashes. It can be
// large, because only the hashes cross the network.
const readParts = 16

// records returns a response with the snapshot's records in the key ranges that q requests. It stops at about the given
// size in bytes. The response tells the receiver which ranges remain to be fetched.
func (s *session) records(q *question, most int) ([]byte, error) {
	s.part.Reset()
	left, err := collect(s.moment, s.shard, q.spans, &s.part, most)
	return appendRecords(s.head(q.session), left, &s.part), err
}

// answer returns the response to a request for a snapshot's size, for the hashes of its key ranges, or to end the
// transfer. While hashing, it calls pause with the number of bytes read, so that the caller can limit the rate.
func (s *session) answer(q *question, most int, pause func(read int)) ([]byte, error) {
	answer := s.head(q.session)
	switch {
	case q.asks == askSize:
		return binary.AppendUvarint(answer, uint64(s.progress.total.Load())), nil
	case q.asks == askRanges && q.grain == 0:
		var all []digested
		for _, class := range wire.StateClasses {
			all = append(all, digested{span: span{class: class}})
		}
		return appendRanges(answer, all, place{}), nil
	case q.asks == askRanges:
		list, next, err := divide(pacedScanner{s.moment, pause}, s.shard, q.from, q.grain, readParts*most)
		return appendRanges(answer, list, next), err
	}
	return answer, nil
}

// openSession takes a snapshot of a shard for another node to copy, and returns the new transfer session and its ID. It
// must run on the engine's goroutine between loop iterations, so that the snapshot matches a known Raft log position.
func (e *Engine) openSession(shard ids.Shard, from ids.Node) (id uint64, s *session, err error) {
	g := e.groups[shard]
	if g == nil || g.away || g.isDiverged() || g.log.applied.index == 0 {
		return 0, nil, ErrNoReplica
	}
	if err := e.catchUp(g); err != nil {
		panic(err) // run recovers this and stops the engine
	}
	m, err := e.o.Storage.Moment()
	if err != nil {
		return 0, nil, err
	}
	s = &session{shard: shard, from: from, moment: m, as: g.log.applied, conf: g.log.conf, used: e.ticks.Load()}
	s.progress = &transferProgress{shard: shard, peer: from}
	id, err = e.fetches.add(s)
	if err == nil {
		g.holdFor(from)
		g.repeatsEpoch = true
		g.touch()
	}
	return id, s, err
}

func (f *fetches) add(s *session) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.open == nil {
		f.open = map[uint64]*session{}
	}
	f.drop(func(old *session) bool { return old.shard == s.shard && old.from == s.from }) // the member has restarted its transfer
	if len(f.open) >= maxFetches {
		_ = s.moment.Close()
		return 0, ErrBusy
	}
	f.last++
	f.open[f.last] = s
	return f.last, nil
}

// drop closes the state transfer sessions that the predicate selects, except those that are being read at
// this moment. The caller must hold f.mu.
func (f *fetches) drop(which func(*session) bool) {
	for id, s := range f.open {
		if which(s) && s.mu.TryLock() {
			s.end()
			s.mu.Unlock()
			delete(f.open, id)
		}
	}
}

// end closes the session's storage snapshot. The caller must hold s.mu.
func (s *session) end() {
	s.over = true
	_ = s.moment.Close() // the snapshot was only read, so nothing can be lost
}

// expire closes the sessions that have had no request for more than fetchIdle ticks.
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

// touch restarts the idle timeout of the transfer session s. It is called when a response is ready, so that time spent
// waiting for this node's rate limit does not count as inactivity of the other node.
func (f *fetches) touch(s *session, now int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s.used = now
}

func (f *fetches) close(id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := f.open[id]; s != nil { // the caller holds the session's lock
		s.end()
		delete(f.open, id)
	}
}

func (f *fetches) closeAll() {
	f.mu.Lock()
	open := f.open
	f.open = nil
	f.mu.Unlock() // unlock first: a reader holds a session's lock and may be waiting for f.mu
	for _, s := range open {
		s.mu.Lock()
		s.end()
		s.mu.Unlock()
	}
}
