package shards

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// transfer is the receiving side of a snapshot transfer. It downloads a shard's records from another node, and keeps
// them on disk until the complete snapshot can be installed.
type transfer struct {
	e      *Engine
	shard  ids.Shard
	from   ids.Node
	id     uint64 // ID of the session on the sending node
	a      arrival
	parts  uint64     // number of parts staged so far
	before wire.Batch // writes, such as range deletions, that must precede the next part

	inPlace  bool   // the parts are written to the state instead of being staged
	loader   Loader // writes them
	progress *transferProgress
	asked    time.Time // when the last request ended
}

// fetch downloads a shard's snapshot from another node, and returns the metadata needed to install it. The argument
// base is the last Raft log index applied to the local copy, or 0 if there is no local copy.
func (e *Engine) fetch(shard ids.Shard, from ids.Node, base uint64) (arrival, error) {
	progress := &transferProgress{shard: shard, peer: from}
	e.incoming.Store(shard, progress)
	defer e.incoming.Delete(shard)
	inPlace := base == 0 && shard != ids.System
	loader := e.newLoader(shard)
	defer loader.Close()
	t := &transfer{e: e, shard: shard, from: from, inPlace: inPlace, loader: loader, progress: progress}
	err := t.ranges(base)
	if err == nil && inPlace {
		err = loader.Flush()
	}
	if err != nil {
		t.endSession()
		err = errors.Join(err, t.commit(discardFetched(e.o.Storage, shard, inPlace)))
		return arrival{}, fmt.Errorf("cannot fetch a snapshot of shard %d from node %v: %w", shard, from, err)
	}
	t.a.partial = t.a.partial || inPlace // the installation must keep what is in place
	return t.a, nil
}

// rangesOfPart is the number of separately hashed key ranges per chunk of a snapshot transfer. Only ranges whose hashes
// differ are copied, so smaller ranges save traffic when changes are scattered over many keys.
const rangesOfPart = 64

// ranges downloads the key ranges in which the sender's snapshot differs from the local copy of the shard. The argument
// base is the local copy's applied Raft index; if it is 0, everything is downloaded.
func (t *transfer) ranges(base uint64) error {
	if err := t.clear(); err != nil {
		return err
	}
	q := question{asks: askRanges, from: place{class: wire.StateClasses[0]}}
	if base > 0 {
		// At the default size, a digest is about 1/400 of the size of its range.
		q.grain = max(t.e.o.PartBytes/rangesOfPart, 1)
		t.a.partial = true
	}
	size, err := t.ask(&question{asks: askSize})
	if err != nil {
		return err
	}
	total, _ := binary.Uvarint(size)
	t.progress.total.Store(int64(total))
	seen := map[wire.Class]bool{}
	for q.from.class != 0 {
		body, err := t.ask(&q)
		if err != nil {
			return err
		}
		list, next, err := parseRanges(body, q.from)
		if err != nil {
			return err
		}
		for i := range list {
			seen[list[i].class] = true
		}
		if err := t.fetchDifferingRanges(list, base); err != nil {
			return err
		}
		q.from = next
	}
	t.endSession()
	for _, class := range wire.StateClasses {
		if t.a.partial && !seen[class] { // a node of another release may not know every class
			t.before.DeleteRange(class, nil, nil)
		}
	}
	return t.stage(nil)
}

// fetchDifferingRanges downloads those of the listed key ranges whose hashes differ from the local data, and stores
// them for later installation. If base is 0, there is no local data, and all ranges are downloaded.
func (t *transfer) fetchDifferingRanges(list []digested, base uint64) error {
	var c comparison
	if base == 0 {
		for i := range list {
			c.other = append(c.other, list[i].span)
		}
	} else {
		pause := func(read int) { t.e.pace(&t.e.local, read/compareFaster, t.keepAlive) }
		c = compareReadable(pacedScanner{t.e.o.Storage, pause}, t.shard, list)
		t.advance(c.kept)
	}
	if len(c.same) > 0 {
		t.a.base = base
		t.a.kept += c.kept
	}
	if t.a.partial {
		for _, s := range c.other {
			t.before.DeleteRange(s.class, s.from, s.to)
		}
	}
	for other := c.other; len(other) > 0; {
		body, err := t.ask(&question{asks: askRecords, spans: other})
		if err != nil {
			return err
		}
		left, part, err := parseRecords(body, other)
		if err != nil {
			return err
		}
		if err := t.stage(part); err != nil {
			return err
		}
		other = left
		t.copied(len(part))
	}
	return nil
}

// advance adds to the transfer's progress the given number of bytes, which were downloaded or already matched locally.
func (t *transfer) advance(bytes int) {
	done := t.progress.done.Add(int64(bytes))
	before, _ := t.e.furthest.LoadOrStore(t.shard, int64(0))
	if done > before.(int64) {
		t.e.furthest.Store(t.shard, done)
		t.e.advances.Add(1)
	}
}

func (t *transfer) copied(n int) {
	t.a.copied += n
	t.e.copied.Add(int64(n))
	t.advance(n)
	t.e.pace(&t.e.network, n, t.keepAlive)
}

// keepAlive sends an empty request if the transfer has been idle for a while. This keeps the sender from timing out the
// session while the receiver waits for its own rate limit.
func (t *transfer) keepAlive() {
	if time.Since(t.asked) >= fetchTicks/2*t.e.o.Tick {
		t.notify(askRecords)
	}
}

// endSession tells the sending node that the transfer is over, so that it can release its snapshot.
func (t *transfer) endSession() { t.notify(askEnd) }

// notify sends a request of the given kind to the snapshot's sender, and ignores the response and any error. If the
// request is lost, the session at worst times out. It does nothing if no session is open yet.
func (t *transfer) notify(asks byte) {
	if t.id != 0 {
		q := question{shard: t.shard, session: t.id, asks: asks}
		_, _ = t.call(q.append(nil))
	}
}

// requestTimeout is the time limit for one request of a snapshot transfer. It keeps a sender with a hanging disk from
// blocking one of the receiver's few transfer slots forever.
const requestTimeout = 2 * time.Minute

func (t *transfer) call(request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(t.e.ctx, requestTimeout)
	defer cancel()
	answer, err := t.e.o.Fetch(ctx, t.from, request)
	t.asked = time.Now()
	return answer, err
}

// Retry policy for the requests of a state transfer. The constant tries is the total
// number of attempts, and tryAfter is the pause between them.
const (
	tries    = 5
	tryAfter = 500 * time.Millisecond
)

// ask sends q to the node that provides the snapshot, and returns the body of the response. Failed requests are
// retried, except for the first one, which opens the session.
func (t *transfer) ask(q *question) ([]byte, error) {
	q.shard = t.shard
	q.session = t.id
	request := q.append(nil)
	answer, err := t.call(request)
	for try := 1; err != nil && t.id != 0 && try < tries && t.e.ctx.Err() == nil; try++ {
		t.e.wait(tryAfter)
		answer, err = t.call(request)
	}
	if err != nil {
		return nil, err
	}
	return t.head(answer)
}

// head reads the session ID and the snapshot's Raft log position and membership from a response into t, and returns
// the response's body.
func (t *transfer) head(answer []byte) (rest []byte, err error) {
	f := wire.NewFields(answer)
	version := f.Byte()
	t.id = f.Uint64()
	t.a.as = mark{f.Uvarint(), f.Uvarint()}
	members := f.Bytes()
	rest = f.Rest()
	if f.Err() != nil || version != transferVersion {
		return nil, fmt.Errorf("%w: invalid part of a shard snapshot", ErrFrame)
	}
	t.a.conf, err = parseConf(members)
	return rest, err
}

// clear prepares for a snapshot download by deleting any data left by an earlier attempt. If the download will write
// directly into the replica, clear also marks the replica as incomplete on disk.
func (t *transfer) clear() error {
	b := discardFetched(t.e.o.Storage, t.shard, t.inPlace)
	if t.inPlace {
		// An empty staged part is the mark. It is synced, because a Loader can make records durable before earlier writes.
		b.Put(wire.ClassStaged, binary.BigEndian.AppendUint64(nil, 0), nil)
	}
	t.loader.Close()
	return t.e.o.Storage.Commit([]wire.ShardBatch{{Shard: t.shard, Batch: b}}, t.inPlace)
}

// discardFetched returns a batch that deletes a partly downloaded snapshot. If inPlace is true, the download went
// directly into the replica, so the batch deletes the shard's records too.
func discardFetched(s Storage, shard ids.Shard, inPlace bool) *wire.Batch {
	b := new(wire.Batch)
	if inPlace {
		for _, class := range wire.StateClasses {
			// Skip the classes that are known to be empty, because the storage writes a table file for each deletion.
			empty := true
			if err := s.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool { empty = false; return false }); err != nil || !empty {
				b.DeleteRange(class, nil, nil)
			}
		}
	}
	b.DeleteRange(wire.ClassStaged, nil, nil)
	return b
}

// writeInPlace writes a downloaded snapshot chunk directly into a new replica, bypassing the staging area. It returns
// an error if the chunk is malformed or the disk is full.
func (t *transfer) writeInPlace(part []byte) error {
	b, err := wire.ParseBatch(part)
	if err != nil {
		return err
	}
	if err := t.e.o.Storage.Refuses(t.shard, b); err != nil {
		return err
	}
	t.e.takeTurn(func() { err = b.Each(t.loader.Add) })
	return err
}

// stage stores a downloaded snapshot chunk until the whole snapshot can be installed. It blocks while the storage is
// overloaded.
func (t *transfer) stage(part []byte) error {
	t.e.awaitStorage(t.keepAlive)
	if t.inPlace {
		return t.writeInPlace(part)
	}
	// The pending writes, such as range deletions, must be installed before this part.
	part = append(t.before.Bytes(), part...)
	t.before = wire.Batch{}
	if len(part) == 0 {
		return nil
	}
	b := new(wire.Batch)
	b.Put(wire.ClassStaged, binary.BigEndian.AppendUint64(nil, t.parts), part)
	t.parts++
	return t.commit(b)
}

func (t *transfer) commit(b *wire.Batch) error {
	return t.e.o.Storage.Commit([]wire.ShardBatch{{Shard: t.shard, Batch: b}}, false)
}
