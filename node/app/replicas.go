package app

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/ops/health"
	"dormouse/node/ops/metrics"
	"dormouse/node/service/quota"
	"dormouse/persistence/store"
)

// openEngine opens the replicas of the shards; they stand still until Start.
func (a *App) openEngine(given Options) (err error) {
	a.meter = quota.NewMeter(a.store, a.store.Shards(), a.records)
	o := shards.Options{
		Self: a.self.ID, Shards: a.store.Shards(), Found: a.founder,
		Storage:  timed{a.store, a.listen.Commit, a.wrote},
		Events:   shards.Events{Led: a.ledShard, Yielded: a.yieldedShard, Fatal: a.fail},
		Log:      a.logger,
		Tick:     given.RaftTick,
		Stuck:    max(stuckAfter, 30*given.RaftTick),
		SyncTime: a.syncTime,
		Workers:  applyWorkers(runtime.GOMAXPROCS(0)),
	}
	o.AsyncLog = a.peers != nil || o.Workers > 0
	if a.peers != nil {
		o.Send, o.Fetch, o.Others = a.peers.SendFrame, a.peers.Fetch, a.peers.Others
		o.FetchBytes, o.AdmitsBulk = int(a.config.TransferRate), a.store.AdmitsBulk
		o.NewLoader = func(shard ids.Shard) shards.Loader { return a.store.NewLoader(shard, a.wrote) }
		o.SpareBytes, o.StateBytes = a.store.Room, a.store.StateBytes
		o.Run = rand.Uint64() | 1
		o.Events.Compare = func(shard ids.Shard, id uint64, state shards.Moment) { a.scrub.Digest(shard, id, state) }
		o.Linger, o.LingerPerEntry = clusterLinger, lingerPerEntry
		o.Period = routinePeriod
	} else {
		o.Linger, o.EnoughToGo = given.Linger, gathered
		o.OnlyRoutineLingers = true
	}
	a.engine, err = shards.Open(o)
	return err
}

// stuckAfter is how long a write may take until the node leads nothing: other nodes have
// leaders of their own after 2.4 s without a heartbeat, and it should say so within 5 s.
const stuckAfter = 3 * time.Second

// sharedStuckAfter replaces stuckAfter while the disks of the other nodes are very slow too, because a new leader would be no faster.
const sharedStuckAfter = 10 * time.Second

// syncTime implements shards.Options.SyncTime.
func (a *App) syncTime() time.Duration {
	if a.peers != nil && a.peers.Health().UsualLatency(a.self.ID) >= health.CrawlsFrom {
		return a.store.SyncTime(sharedStuckAfter)
	}
	return a.store.SyncTime(stuckAfter)
}

// gathered proposals at once have waited at the socket already (gatherFor).
const gathered = 8

// In a cluster an entry costs four messages and three writes, however little it holds. So a
// busy node makes fewer and larger ones.
const (
	lingerPerEntry = 1500 * time.Microsecond
	clusterLinger  = 16 * time.Millisecond
	routinePeriod  = 40 * time.Millisecond
)

// applyWorkers returns how many goroutines store committed entries, which takes about a quarter of a node's CPU time.
func applyWorkers(processors int) int { return min(processors/4, 8) }

// ledShard lets the shell take what is for a shard.
func (a *App) ledShard(id ids.Shard, term uint64) {
	if a.peers != nil {
		a.peers.LeadsChanged()
	}
	if id == ids.System {
		timing.Wake(a.governs)
		return
	}
	a.shell.Lead(id, func(err error) {
		switch {
		case err == nil:
			a.shellTerms[id].Store(term) // on the shard's loop, and so before its first proposal of this term
			a.door.LeadGained(id)
		case errors.Is(err, endpoint.ErrClosed):
		case errors.Is(err, store.ErrDamaged), a.store.Health().Failure != "":
			a.logger.Error("cannot serve a shard, because its records cannot be read", "shard", int(id), "error", err)
			a.leadAgainLater(id, term)
			err = nil // the other shards can be served
		default:
			a.fail(fmt.Errorf("cannot take over as the leader of shard %d: %w", id, err))
		}
		a.heard()
		select {
		case a.leading <- err:
		default: // nobody waits any more
		}
	})
}

const leadAgainAfter = 5 * time.Second

// leadAgainLater repeats ledShard if no healthier node has taken over meanwhile. The callback of a read runs in
// order with yieldedShard.
func (a *App) leadAgainLater(id ids.Shard, term uint64) {
	time.AfterFunc(leadAgainAfter, func() {
		a.engine.Read(id, func(err error) {
			s, _ := a.engine.Status(id)
			switch {
			case !s.Leads || s.Term != term:
			case err == nil:
				a.ledShard(id, term)
			case errors.Is(err, shards.ErrTimeout):
				a.leadAgainLater(id, term)
			}
		})
	})
}

// heard says that this node or another one leads another shard.
func (a *App) heard() {
	if a.room != nil {
		a.room.News()
	}
}

func (a *App) yieldedShard(id ids.Shard) {
	if a.peers != nil {
		a.peers.LeadsChanged()
	}
	if a.room != nil {
		a.room.Yielded(id)
	}
	if id != ids.System {
		a.shell.Yield(id, func() {})
		a.door.LeadLost(id)
	}
}

// lead waits until the node leads all shards, where it is alone.
func (a *App) lead() error {
	if a.peers != nil {
		a.room.Start()
		if err := a.peers.Start(a.engine); err != nil {
			return err
		}
		a.engine.Start()
		return a.awaitObjection()
	}
	if err := a.checkAlone(); err != nil {
		return err
	}
	a.engine.Start()
	var faults []error
	for range int(a.env.Shards) {
		select {
		case err := <-a.leading:
			faults = append(faults, err)
		case err := <-a.failed:
			a.fail(err) // for who waits for the node's end
			return err
		case <-a.starts.Done():
			return ErrInterrupted
		}
	}
	// From this commit on, an older release rejects the data. It therefore precedes the first request and datagram.
	ctx, cancel := context.WithTimeout(a.starts, migrateWithin)
	defer cancel()
	a.upgrader().CompleteMigration(ctx)
	return errors.Join(faults...)
}

// propose turns refusals into those that endpoints' callers know.
func (a *App) propose(id ids.Shard, b *wire.Batch, done func(error)) {
	a.engine.ProposeIn(id, a.shellTerms[id].Load(), b, withEndpointErrors(done))
}

func (a *App) proposeRoutine(id ids.Shard, b *wire.Batch, done func(error)) {
	a.engine.ProposeRoutine(id, a.shellTerms[id].Load(), b, withEndpointErrors(done))
}

func withEndpointErrors(done func(error)) func(error) {
	return func(err error) {
		switch {
		case err == nil:
		case errors.Is(err, store.ErrFull):
			err = fmt.Errorf("%w: %w", endpoint.ErrFull, err)
		case errors.Is(err, shards.ErrBusy), errors.Is(err, store.ErrLost), errors.Is(err, store.ErrDamaged):
			err = fmt.Errorf("%w: %w", endpoint.ErrBusy, err)
		case errors.Is(err, shards.ErrClosed):
			err = fmt.Errorf("%w: %w", endpoint.ErrClosed, err)
		case errors.Is(err, shards.ErrNotLeader):
			err = fmt.Errorf("%w: %w", endpoint.ErrMoved, err)
		case errors.Is(err, shards.ErrLeadershipLost):
			err = fmt.Errorf("%w: %w", endpoint.ErrElsewhere, err)
		}
		done(err)
	}
}

// wrote tells the counts of stored bytes, the device types, the retention rules, the tables of devices and the index of
// the newest measurements what was committed.
func (a *App) wrote(batches []wire.ShardBatch) {
	a.meter.Wrote(batches)
	a.tenants.NoteWritten(batches)
	if a.protocols != nil {
		a.protocols.NoteWritten(batches)
	}
	if a.retention != nil {
		a.retention.NoteWritten(batches)
	}
	if a.roster != nil {
		a.roster.Wrote(batches)
		a.registered.Wrote(batches)
	}
	if a.noteNewest != nil {
		a.noteNewest(batches)
	}
}

// timed is the store as replicas use it; it tells of every synced commit, and of all that was
// written.
type timed struct {
	*store.Store
	tell  func(metrics.Commit)
	wrote func([]wire.ShardBatch)
}

// Commit implements shards.Storage.
func (t timed) Commit(batches []wire.ShardBatch, sync bool) error {
	start := time.Now()
	err := t.Store.Commit(batches, sync)
	if err == nil {
		t.wrote(batches)
	}
	if !sync {
		return err
	}
	bytes := 0
	for _, b := range batches {
		bytes += len(b.Batch.Bytes())
	}
	t.tell(metrics.Commit{Batches: len(batches), Bytes: bytes, Duration: time.Since(start), Err: err})
	return err
}

// Moment implements shards.Storage.
func (t timed) Moment() (shards.Moment, error) { return t.Store.Moment() }
