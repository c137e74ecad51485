package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// Request is what a client says when it asks for a backup. An empty body asks for all.
type Request struct {
	Have []archive.ID `json:"have"` // chunks to leave out, at most MaxHave

	Follows Stored `json:"follows,omitzero"`
}

// MaxHave bounds the chunks that a Request names.
const MaxHave = 1 << 20

// shardTries is how often a shard is begun before the backup fails.
const shardTries = 4

// run is one backup in progress.
type run struct {
	*Service
	id      uint64
	follows Stored
	have    map[archive.ID]bool    // by the client, or sent
	holders map[ids.Shard]ids.Node // of the snapshots
	asked   sync.Map               // of ids.Node: all that may hold one
	keys    keySet                 // that a restore needs
	out     *archive.Writer
	marked  time.Time // when out last had a mark
}

// Take reads a Request and writes a backup. A refusal comes before the first byte. After
// that an error is also told in the stream, in place of the manifest.
func (s *Service) Take(ctx context.Context, request io.Reader, to io.Writer) error {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	default:
		return backend.Refuse(backend.ErrBusy, "The node is making %d backups: try again later.", maxRunning)
	}
	have, follows, err := readRequest(request)
	if err != nil {
		return err
	}
	r := &run{Service: s, id: rand.Uint64(), follows: follows, have: have, keys: keySet{}, marked: time.Now(), holders: map[ids.Shard]ids.Node{}}
	ctx, cancel := context.WithCancelCause(ctx)
	defer context.AfterFunc(s.alive, func() { cancel(errStopping) })()
	var renewing sync.WaitGroup
	renewing.Go(func() { r.keepSnapshots(ctx) })

	err = r.write(ctx, to)

	cancel(nil)
	renewing.Wait()
	r.tellAll(context.WithoutCancel(ctx), stepRelease)
	switch {
	case err == nil:
		s.succeeded.Store(time.Now().Unix())
	case r.out != nil:
		_ = r.out.Fail(err.Error()) // the client may be what failed
	}
	return err
}

func readRequest(from io.Reader) (map[archive.ID]bool, Stored, error) {
	const most = MaxHave * 40 // bytes: an ID with its quotes and some blanks
	text, err := io.ReadAll(io.LimitReader(from, most+1))
	var request Request
	if err == nil && len(text) > 0 && len(text) <= most {
		err = json.Unmarshal(text, &request)
	}
	switch {
	case err != nil:
		return nil, Stored{}, backend.Refuse(backend.ErrBadRequest, `The body must be empty, or {"have":[…]} with IDs of chunks.`)
	case len(text) > most || len(request.Have) > MaxHave:
		return nil, Stored{}, backend.Refuse(backend.ErrTooLarge, "A request names at most %d chunks.", MaxHave)
	}
	have := make(map[archive.ID]bool, len(request.Have))
	for _, id := range request.Have {
		have[id] = true
	}
	return have, request.Follows, nil
}

// keepSnapshots renews them until ctx ends: a node may wait long for its shard's turn.
func (r *run) keepSnapshots(ctx context.Context) {
	tick := time.NewTicker(holdFor / 4)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			r.tellAll(ctx, stepRenew)
		case <-ctx.Done():
			return
		}
	}
}

// tellAll does not mind a node that fails: its snapshots expire, and are taken again.
func (r *run) tellAll(ctx context.Context, step string) {
	ctx, cancel := context.WithTimeout(ctx, owner.Patience)
	defer cancel()
	var calls sync.WaitGroup
	for node := range r.asked.Range {
		calls.Go(func() { _, _ = r.ask(ctx, node.(ids.Node), call{Step: step, Backup: r.id}) })
	}
	calls.Wait()
}

// write takes all snapshots before it copies any, so that they are close together. The
// system group comes last: it then has the tenant of every device in the others.
func (r *run) write(ctx context.Context, to io.Writer) error {
	m, secrets, err := r.newManifest()
	if err == nil {
		err = r.markManifest(ctx, m)
	}
	if err != nil {
		return err
	}
	r.addClusterKeys(ctx)
	shards := slices.Sorted(slices.Values(r.o.Store.Shards().All()))
	for _, shard := range shards {
		if err := r.openShard(ctx, shard); err != nil {
			return err
		}
	}
	if r.out, err = archive.NewWriter(to, m.Time); err != nil {
		return err
	}
	for _, shard := range shards {
		copied, err := r.copyOrRetry(ctx, shard)
		if err != nil {
			return fmt.Errorf("shard %s: %w", backend.ShardName(shard), err)
		}
		m.Shards = append(m.Shards, copied)
	}
	r.addClusterKeys(ctx) // a rotation may have begun meanwhile
	ring := r.o.Ring.Clone()
	r.keys.add(ring.First())
	m.Level, m.Keys = r.o.Level(), r.keys.sorted()
	return r.out.Finish(ring, m, secrets)
}

// addClusterKeys covers the secrets that listings do not look at, such as those of subscriptions.
func (r *run) addClusterKeys(ctx context.Context) {
	if r.o.ClusterKeys != nil {
		r.keys.add(r.o.ClusterKeys(ctx)...)
	}
}

func (r *run) newManifest() (*archive.Manifest, archive.Secrets, error) {
	secrets := archive.Secrets{Key: r.o.Store.Key()}
	cluster := sha256.Sum256(secrets.Key[:])
	m := &archive.Manifest{Time: time.Now().UTC().Truncate(time.Millisecond), Cluster: hex.EncodeToString(cluster[:8])}
	checks, err := r.o.SealChecks()
	for _, check := range checks {
		secrets.SealCheck = wire.AppendText(secrets.SealCheck, string(check))
		r.keys.add(seal.KeyOf(check))
	}
	return m, secrets, err
}

// openShard has the leader of a shard take a snapshot.
func (r *run) openShard(ctx context.Context, shard ids.Shard) error {
	at := func(ctx context.Context, node ids.Node) error {
		r.asked.Store(node, nil)
		r.holders[shard] = node
		_, err := r.ask(ctx, node, call{Step: stepOpen, Backup: r.id, Shard: shard})
		return err
	}
	_, err := r.o.Door.Route(ctx, shard, owner.Trip{
		Repeat: true, There: at,
		Here: func(ctx context.Context) error { return at(ctx, thisNode) },
	})
	switch name := backend.ShardName(shard); {
	case errors.Is(err, backend.ErrUnknown): // which speaks of a change, and here is none
		return backend.Refuse(backend.ErrBusy, "The leader of shard %s does not answer: try again.", name)
	case errors.Is(err, backend.ErrBusy):
		_, why := backend.Describe(err)
		return backend.Refuse(backend.ErrBusy, "Shard %s cannot be saved. %s", name, why)
	}
	return err
}

// errClient marks an error of the stream, which no other node would mend.
var errClient = errors.New("writing to the client")

// copyOrRetry begins a shard again, with a new snapshot, when its node fails. Chunks that
// are the same in both are not sent twice.
func (r *run) copyOrRetry(ctx context.Context, shard ids.Shard) (archive.Shard, error) {
	copied, err := r.copyShard(ctx, shard)
	for try := 1; try < shardTries && err != nil && ctx.Err() == nil && !errors.Is(err, errClient); try++ {
		if err = r.openShard(ctx, shard); err == nil && shard != ids.System {
			err = r.openShard(ctx, ids.System) // it stays the newest
		}
		if err == nil {
			copied, err = r.copyShard(ctx, shard)
		}
	}
	return copied, err
}

func (r *run) copyShard(ctx context.Context, shard ids.Shard) (archive.Shard, error) {
	copied := archive.Shard{ID: shard, Chunks: []archive.ID{}}
	for from := new(position); from != nil; {
		answer, err := r.ask(ctx, r.holders[shard], call{stepList, r.id, shard, *from})
		if err != nil {
			return copied, err
		}
		var l listing
		if err := json.Unmarshal(answer, &l); err != nil {
			return copied, fmt.Errorf("%w: %w", owner.ErrAnswer, err)
		}
		r.keys.add(append(l.RecordKeys, l.ChunkKey)...)
		for _, chunk := range l.Chunks {
			if err := r.copyChunk(ctx, shard, chunk, l.ChunkKey); err != nil {
				return copied, err
			}
			copied.Chunks = append(copied.Chunks, chunk.ID)
			copied.Bytes += int64(chunk.Bytes)
			if chunk.From.Class == wire.ClassRegistration {
				copied.Devices += int64(chunk.Records)
			}
		}
		from = l.Next
	}
	return copied, nil
}

func (r *run) copyChunk(ctx context.Context, shard ids.Shard, chunk listed, listedKey string) error {
	if r.have[chunk.ID] {
		return r.keepAlive()
	}
	packed, err := r.ask(ctx, r.holders[shard], call{stepRead, r.id, shard, chunk.From})
	if err != nil {
		return err
	}
	key := seal.KeyOf(packed)
	if listedKey != "" && key != listedKey { // the chunk has another ID now
		return errors.New("its node has changed over to another seal key")
	}
	r.keys.add(key)
	if err := r.out.Chunk(chunk.ID, packed); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	r.have[chunk.ID] = true
	return nil
}

// markEvery is how often a stream has some bytes while chunks are left out.
const markEvery = 10 * time.Second

func (r *run) keepAlive() error {
	if time.Since(r.marked) < markEvery {
		return nil
	}
	r.marked = time.Now()
	if err := r.out.Mark(); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	return nil
}
