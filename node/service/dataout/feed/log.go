package feed

import (
	"cmp"
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/util/parallel"
	"dormouse/node/core/owner"
)

// Reader and Place are aliases of the changelog types that the methods of Log use. A Reader identifies
// a consumer of a tenant's change log, and a Place is that reader's stored state in one shard.
type (
	Reader = changelog.Reader
	Place  = changelog.Place
)

// Retention limits how long and how much data the change logs keep. A zero field selects its default.
type Retention struct {
	Read   time.Duration // how long to keep a row that all readers have read; default 1 hour
	Unread time.Duration // how long to keep any other row; default 365 days
	Bytes  int64         // total size of the cluster's logs, excluding replicas; default 10 GiB
}

// Options holds the dependencies and the settings of a Log.
type Options struct {
	Door      *owner.Door
	Renderer  Renderer
	Retention Retention
}

// Log lets any node read the change logs of all shards, and trims the logs of the shards that this node
// leads. Its methods may be called concurrently. They take tenant names in their stored form (see
// access.Stored).
//
// A test that uses package nodetest must create the Log before the shards process their first event, and pass
// it to Door.Open. Such a test needs to call Run only if it depends on trimming, on the expiry of readers, or
// on notifications from other nodes.
type Log struct {
	*core
	tenant string // the tenant on whose behalf calls to shard leaders run
}

// core holds the state that the per-tenant Log values of a node have in common.
type core struct {
	Options
	env     *endpoint.Env
	runner  *owner.Runner
	commits commits
	watches watches
	shards  []shardFigures
	groups  groupCache

	// locks serialize the updates to the readers of a tenant's log in one shard, because each update is
	// based on the committed state. A lock is held until the update is committed. Saving a cursor takes
	// the lock in shared mode.
	locks [256]sync.RWMutex
	seed  maphash.Seed
}

// shardFigures lets a shard's leader track the size of the shard's change logs without reading them.
type shardFigures struct {
	kept    atomic.Int64 // bytes that remained after the last trim
	written atomic.Int64 // bytes written since the last trim
	lead    context.Context
	pruning pruning

	deleting sync.Mutex // held while rows are trimmed or erased; taken before any lock in core.locks
}

// New creates a node's Log, and registers its handlers with o.Door and that door's Env. It must be
// called before the shards process their first event.
func New(o Options) *Log {
	r := &o.Retention
	r.Read = cmp.Or(r.Read, time.Hour)
	r.Unread = cmp.Or(r.Unread, 365*24*time.Hour)
	r.Bytes = cmp.Or(r.Bytes, 10<<30)
	l := &Log{core: &core{Options: o, env: o.Door.Env, shards: make([]shardFigures, o.Door.Env.Shards), seed: maphash.MakeSeed()}}
	l.commits.init(l.env.Shards)
	l.watches.init()
	l.runner = o.Door.NewRunner("cannot delete old entries from the change log", l.maintainLogs)
	l.env.Logged = l.noteCommit
	l.env.FindFormerFacts = l.findFormerFacts
	o.Door.Handle(owner.KindChanges, l.serveRead)
	o.Door.Handle(owner.KindWatch, l.serveWatch)
	return l
}

// Run performs the Log's background work until ctx is done: it trims the logs, removes readers whose
// lease has expired, and watches other nodes for new commits.
func (l *Log) Run(ctx context.Context) {
	parallel.Run(ctx, l.watchNodes, l.runner.Run)
}

// Door implements owner.Service.
func (l *Log) Door() (*owner.Door, string) { return l.Options.Door, l.tenant }

// In implements owner.Service.
func (l *Log) In(tenant string) *Log { return &Log{l.core, tenant} }

// Shards returns the number of shards in the cluster.
func (l *Log) Shards() ids.Shards { return l.env.Shards }

// FormatLevel returns the cluster's format level.
func (l *Log) FormatLevel() format.Level { return l.env.FormatLevel() }

// local returns the change log of a tenant in one shard, as held in this node's store.
func (l *Log) local(tenant string, shard ids.Shard) changelog.Log {
	return changelog.Log{State: l.env.State, Shard: shard, Tenant: tenant}
}

func (l *Log) lockOf(tenant string, shard ids.Shard) *sync.RWMutex {
	return &l.locks[(maphash.String(l.seed, tenant)+uint64(shard))%uint64(len(l.locks))]
}

// eachShard calls f for every shard, several at a time, and stops at the first error.
func (l *Log) eachShard(f func(owner.InShard) error) error {
	_, err := owner.AskLeaders(l.Options.Door, func(shard ids.Shard) (owner.Nothing, error) { return owner.Nothing{}, f(owner.In(shard)) })
	return err
}
