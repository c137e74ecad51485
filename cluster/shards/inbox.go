package shards

import (
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// proposal waits for its entry. One that was refused waits for its turn too, with
// the error and without the batch, so that callbacks stay in order.
type proposal struct {
	shard ids.Shard
	batch *wire.Batch
	size  int    // bytes of the batch
	term  uint64 // of the leadership that it is for; 0: any
	err   error
	done  func(error)

	isRoutine bool // see ProposeRoutine
}

// received is one message of another node.
type received struct {
	shard ids.Shard
	from  ids.Node
	msg   pb.Message
	gone  mark // where it is no message: the sender's group has no such member as of this entry
	lost  mark // nor: the sender lacks this entry, by which the leader of the term goes on

	lineage *lineage // of the sender, if it has sent it
}

// inbox is how others reach the engine's goroutine. Proposals and messages are
// bounded; a refused proposal still costs its place until its turn comes, which
// is no more than the callback that its caller made for it.
type inbox struct {
	mu        sync.Mutex // guards all below; never held during a commit or a callback
	proposals []proposal
	messages  []received
	calls     []call
	spare     struct {
		proposals []proposal
		messages  []received
		calls     []call
	}
	count    int // proposals not refused and not answered
	bytes    int // of their batches
	waiting  int // bytes of messages
	closed   bool
	dead     bool          // a fatal error: what comes is dropped, without a callback
	wake     chan struct{} // there is something
	admits   admission     // other proposals wait, unless there are enoughAt
	intake   intake        // of proposals
	enoughAt int
}

func newInbox(enough int) inbox {
	return inbox{wake: make(chan struct{}, 1), enoughAt: enough}
}

// propose puts p into the list. It answers false where nobody will ever take it.
func (q *inbox) propose(p proposal, o *Options) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.dead:
		return true
	case q.closed:
		return false
	case q.count >= o.MaxPending || q.count > 0 && q.bytes+p.size > o.MaxPendingBytes:
		p.err, p.batch = ErrBusy, nil
	default:
		q.count++
		q.bytes += p.size
	}
	q.proposals = append(q.proposals, p)
	q.intake.add(&p)
	if q.due() {
		timing.Wake(q.wake)
	}
	return true
}

// receive takes the messages of a frame of so many bytes, or none of them.
func (q *inbox) receive(list []received, bytes, most int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.dead || q.waiting > 0 && q.waiting+bytes > most {
		return false
	}
	q.waiting += bytes
	q.messages = append(q.messages, list...)
	timing.Wake(q.wake)
	return true
}

// call is a function that the engine's goroutine runs.
type call struct {
	run  func()
	asks bool // the leader alone can answer it; any other refuses at once
}

// call runs f on the engine's goroutine; false: it never will.
func (q *inbox) call(f func()) bool { return q.put(call{run: f}) }

// ask is call for what is asked of a leader.
func (q *inbox) ask(f func()) bool { return q.put(call{f, true}) }

func (q *inbox) put(c call) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.dead {
		return false
	}
	q.calls = append(q.calls, c)
	timing.Wake(q.wake)
	return true
}

// taken is what a turn begins with; it is good until the next take.
type taken struct {
	proposals []proposal
	messages  []received
	calls     []call
	closed    bool
	intake    intake
}

// takeAsked is what a node that leads nothing refuses; the rest stays.
func (q *inbox) takeAsked() (proposals []proposal, asks []func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	proposals, q.proposals = q.proposals, nil
	var stay []call
	for _, c := range q.calls {
		if c.asks {
			asks = append(asks, c.run)
		} else {
			stay = append(stay, c)
		}
	}
	q.calls = stay
	return proposals, asks
}

func (q *inbox) take() (t taken) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t = taken{nil, q.messages, q.calls, q.closed, intake{}}
	q.messages, q.calls = q.spare.messages[:0], q.spare.calls[:0]
	q.spare.messages, q.spare.calls = t.messages, t.calls
	if q.due() {
		t.proposals = q.proposals
		t.intake, q.intake = q.intake, intake{}
		q.proposals, q.spare.proposals = q.spare.proposals[:0], t.proposals
	}
	q.waiting = 0
	return t
}

// answered forgets proposals that were not refused.
func (q *inbox) answered(count, bytes int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.count -= count
	q.bytes -= bytes
}

// setAdmission decides which proposals the next turn takes, and reports whether such proposals are waiting.
func (q *inbox) setAdmission(a admission) (isDue bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.admits = a
	return len(q.proposals) > 0 && q.due()
}

// hasOnlyUrgent reports whether proposals are waiting, of which none is routine.
func (q *inbox) hasOnlyUrgent() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.intake.others > 0 && q.intake.routine == 0
}

// due reports that the next turn takes the proposals. mu is held.
func (q *inbox) due() bool {
	return q.admits.takes(q.intake) || len(q.proposals) >= q.enoughAt || q.closed
}

func (q *inbox) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	timing.Wake(q.wake)
}

// kill drops what waits and what will come.
func (q *inbox) kill() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.dead = true
	q.proposals, q.messages, q.calls = nil, nil, nil
}
