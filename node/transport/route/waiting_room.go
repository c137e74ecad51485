package route

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// Defaults of RoomOptions.
const (
	// DefaultPatience is shorter than the 2 s after which a CoAP client repeats at
	// the earliest (RFC 7252 section 4.8: ACK_TIMEOUT, times at least 1): later the
	// repetition is on its way, and the datagram would but be its duplicate.
	DefaultPatience      = 1500 * time.Millisecond
	DefaultRoomDatagrams = 4096
	DefaultRoomBytes     = 2 << 20
)

// NotableWait is the least wait that a datagram takes along (wire.Forward.Waited). After a shorter
// one its device has hardly sent another.
const NotableWait = 10 * time.Millisecond

// At most leaveAtOnce datagrams leave in each leaveEvery, so that they overflow no link or inbox.
const (
	leaveAtOnce = 1024
	leaveEvery  = 5 * time.Millisecond
)

// lookEvery is how often a room in which something waits asks who leads, where
// nothing says that there are news: those may be lost, as all between nodes.
const lookEvery = 50 * time.Millisecond

// RoomOptions of a Room. The functions must be given, and must not wait. They may be
// called concurrently, but Here.
type RoomOptions struct {
	// Owner says who takes events of the shard: this node (here), or another one.
	// known is false where nobody is known to, or this node does not take them yet.
	Owner func(shard ids.Shard) (n ids.Node, here, known bool)
	// Here takes a datagram whose shard is led here. It borrows it.
	Here func(fwd *wire.Forward)
	// Forward sends one to another node, and reports whether it will be tried. It
	// does not keep it.
	Forward func(to ids.Node, fwd wire.Forward) bool

	Patience  time.Duration // of a datagram; default DefaultPatience
	Datagrams int           // that wait at a time; default DefaultRoomDatagrams
	Bytes     int           // of them, each counts for 256 more; default DefaultRoomBytes
}

// RoomStats are counters, and what waits now.
type RoomStats struct {
	Held     uint64 // datagrams that had to wait
	Released uint64 // of them, those that left
	Expired  uint64 // of them, those that were dropped because nobody was found in time
	Full     uint64 // dropped because there was no room
	Waiting  int
}

// Room lets datagrams wait. Its methods may be called concurrently.
type Room struct {
	o     RoomOptions
	news  chan struct{} // one token: look
	ended chan struct{} // closed when run has returned; nil before Start

	left  int          // datagrams that run has let go
	lines atomic.Int32 // of hall, so that nobody locks while nothing waits

	mu       sync.Mutex // guards what follows; never held during a call of RoomOptions
	hall     hall
	closed   bool
	closedAt time.Time
	yielded  map[ids.Shard]time.Time // when this node last gave up each shard

	held, released, expired, full atomic.Uint64
}

// NewRoom makes an empty room. What waits leaves after Start.
func NewRoom(o RoomOptions) *Room {
	o.Patience = cmp.Or(o.Patience, DefaultPatience)
	o.Datagrams = cmp.Or(o.Datagrams, DefaultRoomDatagrams)
	o.Bytes = cmp.Or(o.Bytes, DefaultRoomBytes)
	return &Room{
		o: o, news: make(chan struct{}, 1), yielded: map[ids.Shard]time.Time{},
		hall: hall{datagrams: o.Datagrams, bytes: o.Bytes, patience: o.Patience, lines: map[ids.Shard]*line{}},
	}
}

// Pass sends a datagram to the node that leads the shard, or keeps a copy of it
// until one is known. false: it was dropped. It does not wait, and does not keep fwd.
func (r *Room) Pass(shard ids.Shard, fwd wire.Forward) bool {
	if !r.occupied(shard) {
		if to, here, known := r.o.Owner(shard); known && !here {
			if fwd.Hops >= wire.MaxHops && r.justYielded(shard) {
				fwd.Hops = 0
			}
			return r.o.Forward(to, fwd)
		}
	}
	r.mu.Lock()
	ok := !r.closed && r.hall.add(time.Now(), shard, fwd)
	r.count()
	r.mu.Unlock()
	if !ok {
		r.full.Add(1)
		return false
	}
	r.held.Add(1)
	r.News() // also of what changed since Owner was asked
	return true
}

// Yielded says that this node has stopped leading a shard. For a moment other nodes still
// send the shard's datagrams here, and the detour must not use up their links: a Send
// that follows its signpost and then its endpoint to new leaders crosses four.
func (r *Room) Yielded(shard ids.Shard) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.yielded[shard] = time.Now()
}

func (r *Room) justYielded(shard ids.Shard) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.yielded[shard]) < DefaultPatience
}

// News says that somebody leads another shard, here or elsewhere. It does not wait.
func (r *Room) News() {
	timing.Wake(r.news)
}

// Stats may be called at any time.
func (r *Room) Stats() RoomStats {
	r.mu.Lock()
	waiting := r.hall.count
	r.mu.Unlock()
	return RoomStats{r.held.Load(), r.released.Load(), r.expired.Load(), r.full.Load(), waiting}
}

// Start lets what waits leave.
func (r *Room) Start() {
	r.ended = make(chan struct{})
	go r.run()
}

// Close takes nothing more, and returns when all that waits has left, or was
// dropped, DefaultPatience later at most. It may be called again, and before Start.
func (r *Room) Close() {
	r.mu.Lock()
	r.closed, r.closedAt = true, time.Now()
	r.mu.Unlock()
	r.News()
	if r.ended != nil {
		<-r.ended
	}
}

func (r *Room) occupied(shard ids.Shard) bool {
	if r.lines.Load() == 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hall.occupied(shard)
}

// count is called under mu when lines may have come or gone.
func (r *Room) count() { r.lines.Store(int32(len(r.hall.lines))) }

func (r *Room) run() {
	defer close(r.ended)
	timer := time.NewTimer(lookEvery)
	defer timer.Stop()
	for {
		shards, closed := r.look()
		var soon <-chan time.Time
		if len(shards) > 0 {
			timer.Reset(lookEvery)
			soon = timer.C
		} else if closed {
			return
		}
		select {
		case <-r.news:
		case <-soon:
		}
	}
}

// look lets go those whose shard has an owner, and those whose time is over. It
// returns what is waited for still.
func (r *Room) look() (shards []ids.Shard, closed bool) {
	r.mu.Lock()
	shards = r.hall.shards()
	r.mu.Unlock()
	for _, shard := range shards {
		r.release(shard)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if r.closed && now.Sub(r.closedAt) >= DefaultPatience {
		now = now.Add(r.o.Patience)
	}
	r.expired.Add(uint64(r.hall.expire(now)))
	r.count()
	return r.hall.shards(), r.closed
}

// release empties the line of a shard while somebody is known to lead it.
func (r *Room) release(shard ids.Shard) {
	for {
		to, here, known := r.o.Owner(shard)
		r.mu.Lock()
		if !known {
			r.hall.stay(shard)
			r.count()
			r.mu.Unlock()
			return
		}
		list := r.hall.take(shard)
		r.count()
		r.mu.Unlock()
		if len(list) == 0 {
			return
		}
		for i := range list {
			r.send(&list[i], to, here)
		}
		r.released.Add(uint64(len(list)))
	}
}

// send lets a datagram go. Its links are counted anew: what waited did so for news
// of a leader, so nothing goes in a circle faster than leaders change.
func (r *Room) send(w *waiter, to ids.Node, here bool) {
	if r.left++; r.left%leaveAtOnce == 0 {
		time.Sleep(leaveEvery)
	}
	fwd := &w.fwd
	fwd.Hops, fwd.Waited = 0, r.o.Patience-time.Until(w.until)
	if fwd.Waited < NotableWait {
		fwd.Waited = 0
	}
	if here {
		r.o.Here(fwd)
	} else {
		_ = r.o.Forward(to, *fwd) // counted by the link, as any other
	}
}
