package shards

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// transfer is the receiving side of a state transfer. It fetches a shard's records from another node
// and stages them until they can be installed.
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

// fetch copies the state of a shard from another node into the staging area. base is the index of the
// last log entry in the local copy of the state, or 0 if there is no local copy.
func (e *Engine) fetch(shard ids.Shard, from ids.Node, base uint64) (arrival, error) {
	progress := &transferProgress{shard: shard, peer: from}
	e.incoming.Store(shard, progress)
	defer e.incoming.Delete(shard)
	inPlace := base == 0 && shard != ids.System && e.o.Level() >= format.Second
	loader := e.newLoader(shard)
	defer loader.Close()
	begin := func() *transfer {
		return &transfer{e: e, shard: shard, from: from, inPlace: inPlace, loader: loader, progress: progress}
	}
	t := begin()
	err := t.ranges(base)
	if err != nil && t.id == 0 && e.o.Level() == format.First { // the sender may be the first release, which has no ranges
		t = begin()
		err = t.fetchWholeState()
	}
	if err == nil && inPlace {
		err = loader.Flush()
	}
	if err != nil {
		t.endSession()
		err = errors.Join(err, t.commit(discardFetched(e.o.Storage, shard, inPlace)))
		return arrival{}, fmt.Errorf("shards: cannot fetch a snapshot of shard %d from node %v: %w", shard, from, err)
	}
	t.a.partial = t.a.partial || inPlace // the installation must keep what is in place
	return t.a, nil
}

// rangesOfPart sets the size of the key ranges that a state transfer compares by digest: each is about
// Options.PartBytes/rangesOfPart bytes. Small ranges reduce the data to copy when recent writes are scattered
// over many keys. At the default size, a digest is about 1/400 of the size of its range.
const rangesOfPart = 64

// ranges fetches and stages the key ranges that differ from the local state, using protocol version 2.
func (t *transfer) ranges(base uint64) error {
	if err := t.clear(); err != nil {
		return err
	}
	q := question{asks: askRanges, from: place{class: wire.StateClasses[0]}}
	if base > 0 {
		q.grain = max(t.e.o.PartBytes/rangesOfPart, 1)
		t.a.partial = t.e.o.Level() >= format.Second
	}
	if t.e.o.Level() >= format.Sixth {
		body, err := t.ask(&question{asks: askSize})
		if err != nil {
			return err
		}
		total, _ := binary.Uvarint(body)
		t.progress.total.Store(int64(total))
	}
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

// fetchDifferingRanges fetches and stages those ranges in list that differ from the local state. If the transfer must
// stage a complete state, fetchDifferingRanges also stages the local records of the equal ranges.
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
	} else if err := t.stageLocalRecords(c.same); err != nil {
		return err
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

// stageLocalRecords copies the local records of the given key ranges, which equal the sender's, into the staging area, so
// that the staged state is complete. This is needed at format level 1, because an older release might install
// the staged data, and that release can install only complete states.
func (t *transfer) stageLocalRecords(same []span) error {
	for len(same) > 0 {
		b := new(wire.Batch)
		left, err := collect(t.e.o.Storage, t.shard, same, b, t.e.o.PartBytes)
		if err != nil {
			return err
		}
		if err := t.stage(b.Bytes()); err != nil {
			return err
		}
		t.e.pace(&t.e.local, len(b.Bytes())/installFaster, t.keepAlive)
		same = left
	}
	return nil
}

// advance accounts for bytes that have been copied or found equal.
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

// keepAlive asks for no records if the session has been idle for a while. Otherwise, a sender would end the session
// of a receiver whose rate is much lower than its own.
func (t *transfer) keepAlive() {
	if time.Since(t.asked) >= fetchTicks/2*t.e.o.Tick {
		t.notify(askRecords)
	}
}

// endSession lets the sender release its snapshot.
func (t *transfer) endSession() { t.notify(askEnd) }

// notify sends a request whose response does not matter. At worst, the session expires.
func (t *transfer) notify(asks byte) {
	if t.id != 0 {
		q := question{version: rangeVersion, shard: t.shard, session: t.id, asks: asks}
		_, _ = t.call(q.append(nil))
	}
}

// requestTimeout keeps a sender whose disk hangs from occupying one of the receiver's few transfers for ever.
const requestTimeout = 2 * time.Minute

func (t *transfer) call(request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(t.e.ctx, requestTimeout)
	defer cancel()
	answer, err := t.e.o.Fetch(ctx, t.from, request)
	t.asked = time.Now()
	return answer, err
}

// Retry policy for the requests of a state transfer (protocol version 2). The constant tries is the total
// number of attempts, and tryAfter is the pause between them.
const (
	tries    = 5
	tryAfter = 500 * time.Millisecond
)

// ask sends a request of protocol version 2, retrying it within an established session, and returns the
// body of the response.
func (t *transfer) ask(q *question) ([]byte, error) {
	q.version = rangeVersion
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
	f := wire.NewFields(answer)
	version := f.Byte()
	t.id = f.Uint64()
	return t.head(&f, version == rangeVersion)
}

// head decodes the header of a state transfer response, which holds the Raft log position and membership, and
// returns the remaining bytes. The argument known tells whether the response had the expected protocol
// version.
func (t *transfer) head(f *wire.Fields, known bool) (rest []byte, err error) {
	t.a.as = mark{f.Uvarint(), f.Uvarint()}
	members := f.Bytes()
	rest = f.Rest()
	if f.Err() != nil || !known {
		return nil, fmt.Errorf("%w: invalid part of a shard snapshot", ErrFrame)
	}
	t.a.conf, err = parseConf(members)
	return rest, err
}

// fetchWholeState fetches and stages the complete state of the shard, using protocol version 1.
func (t *transfer) fetchWholeState() error {
	if err := t.clear(); err != nil {
		return err
	}
	for more := true; more; {
		q := question{version: wholeVersion, shard: t.shard, session: t.id}
		answer, err := t.call(q.append(nil))
		if err != nil {
			return err
		}
		f := wire.NewFields(answer)
		version := f.Byte()
		t.id = f.Uint64()
		more = f.Byte() == 1
		part, err := t.head(&f, version == wholeVersion)
		if err == nil {
			_, err = wire.ParseBatch(part)
		}
		if err == nil {
			err = t.stage(part)
		}
		if err != nil {
			return err
		}
		t.copied(len(part))
	}
	return nil
}

// clear deletes whatever an earlier transfer has left behind. If the records are to be written in place, it also
// stages the empty part that marks them as incomplete. That mark is synced, because a Loader can make
// records durable before earlier writes.
func (t *transfer) clear() error {
	b := discardFetched(t.e.o.Storage, t.shard, t.inPlace)
	if t.inPlace {
		b.Put(wire.ClassStaged, binary.BigEndian.AppendUint64(nil, 0), nil)
	}
	t.loader.Close()
	return t.e.o.Storage.Commit([]wire.ShardBatch{{Shard: t.shard, Batch: b}}, t.inPlace)
}

// discardFetched returns the writes that delete an incomplete copy of a state. It leaves out the classes that
// are known to be empty, because the storage would write a table file for each deletion.
func discardFetched(s Storage, shard ids.Shard, inPlace bool) *wire.Batch {
	b := new(wire.Batch)
	if inPlace {
		for _, class := range wire.StateClasses {
			empty := true
			if err := s.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool { empty = false; return false }); err != nil || !empty {
				b.DeleteRange(class, nil, nil)
			}
		}
	}
	b.DeleteRange(wire.ClassStaged, nil, nil)
	return b
}

// writeInPlace adds a fetched part to the state of a new replica, unless the disk is full.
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

// stage stores a fetched part, preceded by the writes in t.before, until the state is installed.
func (t *transfer) stage(part []byte) error {
	t.e.awaitStorage(t.keepAlive)
	if t.inPlace {
		return t.writeInPlace(part)
	}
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
