package backup

import (
	"cmp"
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
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/clock"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// run holds the state of one backup that is in progress.
type run struct {
	*Service
	parsedRequest
	id      uint64
	holders [ids.System + 1]ids.Node // the node that holds each shard's snapshot
	asked   sync.Map                 // the set of ids.Node that may hold a snapshot
	keys    keySet                   // the encryption keys that a restore will need
	out     *archive.Writer
	marked  time.Time // when the last keep-alive mark was written to out
	tally   tally

	marks            shardMarks
	hasUnmarkedShard atomic.Bool // a shard could not store marks.Own
}

// Take reads a JSON [Request] and streams a backup of the cluster to the writer. If the request is rejected, Take
// returns an error without writing anything. An error during streaming is returned and also written to the end of the
// stream.
func (s *Service) Take(ctx context.Context, request io.Reader, to io.Writer) error {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	default:
		return api.Refuse(api.ErrBusy, "The node has reached its limit of %d concurrent backups. Try again later.", maxRunning)
	}
	parsed, err := readRequest(request)
	if err != nil {
		return err
	}
	r := &run{Service: s, id: rand.Uint64(), parsedRequest: parsed, keys: keySet{}, marked: time.Now()}
	r.tally.shards = int64(s.o.Store.Shards())
	ctx, cancel := context.WithCancelCause(ctx)
	defer context.AfterFunc(s.alive, func() { cancel(errStopping) })()
	var renewing sync.WaitGroup
	renewing.Go(func() { r.renewSnapshots(ctx) })

	err = r.write(ctx, to)

	cancel(nil)
	renewing.Wait()
	r.broadcastStep(context.WithoutCancel(ctx), stepRelease)
	switch {
	case err == nil:
		s.succeeded.Store(time.Now().Unix())
	case r.out != nil:
		_ = r.out.Fail(err.Error()) // ignore the error, because the client connection may be what failed
	}
	return err
}

// renewSnapshots periodically renews the backup's shard snapshots on all nodes, until ctx is cancelled.
// Otherwise a snapshot could expire while it waits for other shards to be copied.
func (r *run) renewSnapshots(ctx context.Context) {
	for range timing.Ticks(ctx.Done(), snapshotLifetime/4) {
		r.broadcastStep(ctx, stepRenew)
	}
}

// broadcastStep sends a "renew" or "release" request to every node that may hold snapshots for this backup, and waits
// for the responses. It ignores errors, because snapshots expire by themselves and are taken again if needed.
func (r *run) broadcastStep(ctx context.Context, step string) {
	ctx, cancel := context.WithTimeout(ctx, owner.Patience)
	defer cancel()
	var calls sync.WaitGroup
	for node := range r.asked.Range {
		calls.Go(func() { _, _ = r.ask(ctx, node.(ids.Node), call{Step: step, Backup: r.id}) })
	}
	calls.Wait()
}

// write streams all shards to the client, followed by the backup's manifest. It takes all snapshots before copying any
// of them, so that they are close together in time.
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
	if err := r.openShards(ctx); err != nil {
		return err
	}
	if r.out, err = archive.NewWriter(to, m.Time); err != nil {
		return err
	}
	for _, shard := range shards {
		copied, err := r.copyOrRetry(ctx, shard)
		if err != nil {
			return r.explainFailure(shard, err)
		}
		m.Shards = append(m.Shards, copied)
		r.tally.finishShard()
	}
	if r.wantsProgress {
		if err := r.out.Report(r.tally.progress()); err != nil {
			return err
		}
	}
	r.addClusterKeys(ctx) // a key rotation may have started in the meantime
	ring := r.o.Ring.Clone()
	r.keys.add(ring.First())
	m.Level, m.Keys = r.o.Level(), r.keys.sorted()
	return r.out.Finish(ring, m, secrets)
}

// addClusterKeys adds the fingerprints of all nodes' encryption keys to the list of keys needed to restore the backup.
func (r *run) addClusterKeys(ctx context.Context) {
	// The keys found in the backed-up records are not enough, because some secrets, such as those of subscriptions, are
	// not inspected.
	if r.o.ClusterKeys != nil {
		r.keys.add(r.o.ClusterKeys(ctx)...)
	}
}

// ClusterID returns the public name of the cluster with the given key. A restored copy has the same name as its origin.
func ClusterID(key ids.Key) string {
	sum := sha256.Sum256(key[:])
	return hex.EncodeToString(sum[:8])
}

// newManifest returns the initial manifest of a backup that starts now, and the secrets that a restore
// needs.
func (r *run) newManifest() (*archive.Manifest, archive.Secrets, error) {
	secrets := archive.Secrets{Key: r.o.Store.Key()}
	restored, err := WasRestored(r.o.Store)
	if err != nil {
		return nil, secrets, err
	}
	env := cmp.Or(r.o.Door.Env, new(endpoint.Env))
	wall := time.Now()
	now := DateSaved(env, restored, wall).UTC().Truncate(time.Millisecond)
	m := &archive.Manifest{Time: now, Cluster: ClusterID(secrets.Key), Restored: restored}
	if expected := env.MaintenanceTime(wall); now.Sub(expected) > clock.Tolerance {
		m.Expected = expected.UTC().Truncate(time.Second)
	}
	checks, err := r.o.SealChecks()
	for _, check := range checks {
		secrets.SealCheck = wire.AppendText(secrets.SealCheck, string(check))
		r.keys.add(seal.KeyOf(check))
	}
	return m, secrets, err
}

// concurrentOpens is the maximum number of shards whose snapshots are requested at the same time. The requests run
// concurrently because each has to wait for a Raft commit.
const concurrentOpens = 16

// openShards asks the leader of each shard to take a snapshot for this backup, and waits for all of them.
func (r *run) openShards(ctx context.Context) error {
	opening, untilFailure := errgroup.WithContext(ctx)
	opening.SetLimit(concurrentOpens)
	for shard := range ids.Shard(r.o.Store.Shards()) {
		opening.Go(func() error {
			if untilFailure.Err() != nil {
				return context.Cause(untilFailure)
			}
			return r.openShard(ctx, shard) // a cancelled call could take its snapshot after the others have been released
		})
	}
	if err := opening.Wait(); err != nil {
		return err
	}
	// The system shard comes last, so that its snapshot contains the tenant of every device in the others.
	return r.openShard(ctx, ids.System)
}

// openShard takes the first snapshot of a shard. If the shard is unavailable, the error names it.
func (r *run) openShard(ctx context.Context, shard ids.Shard) error {
	err := r.takeSnapshot(ctx, shard)
	if errors.Is(err, api.ErrBusy) {
		_, why := api.Describe(err)
		return api.Refuse(api.ErrBusy, "Shard %s cannot be backed up. %s", api.ShardName(shard), why)
	}
	return err
}

// takeSnapshot asks the leader of a shard to take a snapshot for this backup, and records which node holds
// the snapshot.
func (r *run) takeSnapshot(ctx context.Context, shard ids.Shard) error {
	at := func(ctx context.Context, node ids.Node) error {
		r.asked.Store(node, nil)
		r.holders[shard] = node
		answer, err := r.ask(ctx, node, call{Step: stepOpen, Backup: r.id, Shard: shard, Marks: r.marksFor(shard)})
		if err == nil && string(answer) != markedAnswer {
			r.hasUnmarkedShard.Store(true)
		}
		return err
	}
	_, err := r.o.Door.Route(ctx, shard, owner.Trip{
		Repeat: true, There: at,
		Here: func(ctx context.Context) error { return at(ctx, thisNode) },
	})
	if errors.Is(err, api.ErrUnknown) { // ErrUnknown refers to a change, but a backup changes nothing
		return api.Refuse(api.ErrBusy, "The shard's leader does not respond. Try again.")
	}
	return err
}

// copyShard lists the chunks of a shard's snapshot, sends the chunks that the client lacks, and returns
// the shard's entry for the manifest.
func (r *run) copyShard(ctx context.Context, shard ids.Shard) (archive.Shard, error) {
	copied := archive.Shard{ID: shard, Chunks: []archive.ID{}}
	for from := new(position); from != nil; {
		answer, err := r.ask(ctx, r.holders[shard], call{Step: stepList, Backup: r.id, Shard: shard, From: *from})
		if err != nil {
			return copied, err
		}
		var l listing
		if err := json.Unmarshal(answer, &l); err != nil {
			return copied, fmt.Errorf("%w: %w", owner.ErrAnswer, err)
		}
		r.keys.add(append(l.RecordKeys, l.ChunkKey)...)
		r.tally.firstEstimate = max(r.tally.firstEstimate, l.Estimate)
		for _, chunk := range l.Chunks {
			r.count(chunk)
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
	copied.Chunks = slices.Clone(copied.Chunks) // without spare capacity
	return copied, nil
}

// count adds a chunk that is about to be copied to the backup's progress and to the node's metrics.
func (r *run) count(chunk chunkInfo) {
	if size := int64(chunk.Bytes); chunk.Unread && r.have.Has(chunk.ID) {
		r.tally.reused += size
		r.reused.Add(size)
	} else {
		r.tally.read += size
		r.read.Add(size)
	}
}

// copyChunk fetches a chunk from the node that holds the shard's snapshot, and writes it to the backup stream. It skips
// a chunk that the client already has. It fails if the node no longer encrypts with listedKey, the key from which the
// chunk's ID was computed.
func (r *run) copyChunk(ctx context.Context, shard ids.Shard, chunk chunkInfo, listedKey string) error {
	if r.have.Has(chunk.ID) {
		return r.keepAlive()
	}
	packed, err := r.ask(ctx, r.holders[shard], call{Step: stepRead, Backup: r.id, Shard: shard, From: chunk.From})
	if err != nil {
		return err
	}
	key := seal.KeyOf(packed)
	if listedKey != "" && key != listedKey { // under a different key, the chunk has a different ID
		return errors.New("the shard's node switched to another seal key during the backup")
	}
	r.keys.add(key)
	if err := r.out.Chunk(chunk.ID, packed); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	r.have.Add(chunk.ID)
	return r.keepAlive()
}

// keepAliveEvery and reportEvery are the intervals between keep-alive messages and between progress reports in a backup
// stream. These messages keep the stream from going silent while the backup skips chunks that the client already has.
const (
	keepAliveEvery = 10 * time.Second
	reportEvery    = time.Second
)

// keepAlive writes a keep-alive message to the backup stream, or a progress report if the client has asked for those.
// It does nothing if the previous one was written too recently.
func (r *run) keepAlive() error {
	every := keepAliveEvery
	mark := r.out.Mark
	if r.wantsProgress {
		every = reportEvery
		mark = func() error { return r.out.Report(r.tally.progress()) }
	}
	if time.Since(r.marked) < every {
		return nil
	}
	r.marked = time.Now()
	if err := mark(); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	return nil
}
