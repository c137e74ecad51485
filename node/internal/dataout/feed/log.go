package feed

import (
	"cmp"
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/owner"
)

// The types of package changelog that the methods of Log take and return.
type (
	Reader = changelog.Reader
	Place  = changelog.Place
)

// Retention says how much the logs keep. A zero field has its default.
type Retention struct {
	Read   time.Duration // how long a row stays that all readers have had; 1 h
	Unread time.Duration // how long any other row stays; 72 h
	Bytes  int64         // of all logs of the cluster, replicas not counted; 10 GiB
}

// Options configure a Log.
type Options struct {
	Door      *owner.Door
	Renderer  Renderer
	Retention Retention
}

// Log gives any node the logs of changes of all shards, and trims those that this node leads. Its
// methods may be called concurrently. They name tenants as records do.
//
// A test on nodetest makes a Log before the first turn, and passes it to Door.Open. Only trimming,
// the end of leases and watching other nodes need Run.
type Log struct {
	*core
	tenant string // for which a method of package owner runs
}

// core is what the values of Log for all tenants share.
type core struct {
	Options
	env     *endpoint.Env
	runner  *owner.Runner
	commits commits
	watches watches
	shards  []shardFigures

	// locks order the changes of the readers of one log, which are decided by what is committed.
	// A lock is held until the commit. Saving a cursor shares it.
	locks [256]sync.RWMutex
	seed  maphash.Seed
}

// shardFigures is what the leader knows of the size of a shard's logs without reading them.
type shardFigures struct {
	kept    atomic.Int64 // bytes after the last trim
	written atomic.Int64 // bytes since
	lead    context.Context
}

// New makes the Log of a node, and joins it to the door and its Env. Call it before the first turn.
func New(o Options) *Log {
	r := &o.Retention
	r.Read, r.Unread, r.Bytes = cmp.Or(r.Read, time.Hour), cmp.Or(r.Unread, 72*time.Hour), cmp.Or(r.Bytes, 10<<30)
	l := &Log{core: &core{Options: o, env: o.Door.Env, shards: make([]shardFigures, o.Door.Env.Shards), seed: maphash.MakeSeed()}}
	l.commits.init(l.env.Shards)
	l.watches.init()
	l.runner = o.Door.NewRunner("the log of changes cannot be trimmed", l.tend)
	l.env.Logged = l.noteCommit
	o.Door.Handle(owner.KindChanges, l.serveRead)
	o.Door.Handle(owner.KindWatch, l.serveWatch)
	return l
}

// Run trims the logs, ends leases and watches other nodes, until ctx is done.
func (l *Log) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { l.watchNodes(ctx) })
	l.runner.Run(ctx)
	running.Wait()
}

// Door implements owner.Service.
func (l *Log) Door() (*owner.Door, string) { return l.Options.Door, l.tenant }

// In implements owner.Service.
func (l *Log) In(tenant string) *Log { return &Log{l.core, tenant} }

// Shards returns the number of shards.
func (l *Log) Shards() ids.Shards { return l.env.Shards }

// local is a tenant's log in this node's store.
func (l *Log) local(tenant string, shard ids.Shard) changelog.Log {
	return changelog.Log{State: l.env.State, Shard: shard, Tenant: tenant}
}

func (l *Log) lockOf(tenant string, shard ids.Shard) *sync.RWMutex {
	return &l.locks[(maphash.String(l.seed, tenant)+uint64(shard))%uint64(len(l.locks))]
}

// inShard begins the arguments of each method.
type inShard struct {
	In ids.Shard `json:"shard"`
}

// Shard implements owner.Args.
func (a inShard) Shard(*endpoint.Env) ids.Shard { return a.In }

// eachShard calls f for all shards, several at a time, until one fails.
func (l *Log) eachShard(f func(inShard) error) error {
	_, err := owner.AskShards(l.env.Shards, func(shard ids.Shard) (owner.Nothing, error) { return owner.Nothing{}, f(inShard{shard}) })
	return err
}
